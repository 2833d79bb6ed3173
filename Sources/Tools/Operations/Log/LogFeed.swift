// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit

extension ClusterClient {
    private static let logPollInterval = Duration.milliseconds(200)

    /// Reads a region's committed log page by page. Any peer can supply it, because committed entries never differ.
    /// - Parameters:
    ///   - peer: nil selects the most up-to-date peer.
    ///   - follows: waits for new entries until the command is stopped, and switches peers if one fails.
    ///   - note: receives remarks for standard error.
    public func readLog(
        _ range: LogRange, region: String?, peer: PeerName?, follows: Bool, note: (String) -> Void,
        body: ([LogEntryDocument]) throws -> Void
    ) throws {
        var pager = follows ? LogPager(following: range) : LogPager(range)
        var (source, firstPage): (PeerTarget, LogDocument?) = try choose(region, peer, range)
        while !Invocation.current.isStopped, let query = pager.query {
            let wanted = pager.oldestUnread
            let page: LogDocument
            let entries: [LogEntryDocument]
            do {
                page = try firstPage.take() ?? document(Endpoints.log, query: query, of: source)
                entries = try pager.take(page)
            } catch {
                guard follows else { throw unavailable("\(source.name): \(error)") }
                note("\(source.name) stopped answering (\(error)); looking for another peer")
                source = try waitForPeer(region, peer)
                note("continuing with \(source.name)")
                continue
            }
            if let wanted, page.firstIndex > wanted, page.firstIndex > 1 {
                note("entries \(wanted) to \(page.firstIndex - 1) are no longer kept by \(source.name)")
            }
            if !entries.isEmpty { try body(entries) }
            if follows, let next = pager.oldestUnread, entries.isEmpty || next > page.commitIndex {
                Pause.until(.now + Self.logPollInterval)
            }
        }
    }

    /// Reads a peer's log from its end, until `isEnough` accepts a page or `limit` entries are read. Oldest first.
    func newestLogEntries(
        _ limit: UInt64, of target: PeerTarget, until isEnough: ([LogEntryDocument]) -> Bool
    ) throws -> [LogEntryDocument] {
        var pager = LogPager(LogRange(limit: limit), .newestFirst)
        var entries: [LogEntryDocument] = []
        while let query = pager.query {
            let older = try pager.take(document(Endpoints.log, query: query, of: target))
            entries = older + entries
            if isEnough(older) { break }
        }
        return entries
    }

    /// Returns the most up-to-date peer that delivers the first page, together with that page.
    private func choose(_ region: String?, _ peer: PeerName?, _ range: LogRange) throws -> (PeerTarget, LogDocument) {
        var view = clusterView(ofRegion: region ?? peer?.region)
        // A host's name does not tell its region.
        if let peer, !peer.isNumber, (try? view.peer(named: peer, in: region)) == nil { view = clusterView() }
        let name = try view.regionName(of: peer, given: region)
        guard let region = view.region(named: name) else { throw view.unknown(name ?? "") }
        var candidates = region.respondents
        if let peer, region.up > 0 {
            let found = try view.peer(named: peer, in: name)
            guard found.status != nil else { throw unavailable("\(found.name): \(found.failureText)") }
            candidates = [found]
        }
        var reason = region.synopsis
        for peer in candidates {
            let target = peer.report.target
            do {
                return (target, try document(Endpoints.log, query: range.pageQuery, of: target))
            } catch {
                reason = "\(peer.name): \(error)"
            }
        }
        throw unavailable(reason, isDenied: view.isDenied)
    }

    private func waitForPeer(_ region: String?, _ peer: PeerName?) throws -> PeerTarget {
        while true {
            if Invocation.current.isStopped { throw unavailable("stopped waiting") }
            do {
                return try choose(region, peer, LogRange(limit: 1)).0
            } catch let error as CommandError where error.kind == .unreachable {
                Pause.until(.now + Self.logPollInterval)
            }
        }
    }

    private func unavailable(_ reason: String, isDenied: Bool = false) -> CommandError {
        let message = "no peer returns its log: \(reason)"
        return isDenied ? .denied(message) : .unreachable(message)
    }
}
