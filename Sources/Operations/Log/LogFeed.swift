// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// A range of log indices.
public struct LogRange: Hashable, Sendable {
    static let pageEntries: UInt64 = 1000

    /// Nil selects the newest `limit` entries.
    public var from: UInt64?
    public var to: UInt64?
    public var limit: UInt64?

    public init(from: UInt64? = nil, to: UInt64? = nil, limit: UInt64? = nil) {
        self.from = from
        self.to = to
        self.limit = limit
    }

    /// The query for one page of this range.
    var pageQuery: String {
        var query = "limit=\(min(limit ?? .max, LogRange.pageEntries))"
        if let from { query += "&from=\(from)" }
        if let to { query += "&to=\(to)" }
        return query
    }
}

extension Inspector {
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
        var (source, firstPage): (PeerTarget, LogDocument?) = try choose(region, peer, range)
        var next = range.from
        var remaining = range.from == nil && follows ? nil : range.limit
        if range.from == nil, let limit = range.limit, limit > LogRange.pageEntries, let page = firstPage {
            // The first page holds only the newest entries, so start again further back.
            let end = min(range.to ?? .max, page.commitIndex)
            next = max(page.firstIndex, end - min(limit, end) + 1)
            firstPage = nil
        }
        while !Invocation.current.isStopped {
            let page: LogDocument
            do {
                page = try firstPage.take() ?? fetch(LogRange(from: next, to: range.to, limit: remaining), from: source)
            } catch {
                guard follows else { throw unavailable("\(source.name): \(error)") }
                note("\(source.name) stopped answering (\(error)); looking for another peer")
                source = try waitForPeer(region, peer)
                note("continuing with \(source.name)")
                continue
            }
            if let wanted = next, page.firstIndex > wanted, page.firstIndex > 1 {
                note("entries \(wanted) to \(page.firstIndex - 1) are no longer kept by \(source.name)")
                next = page.firstIndex
            }
            if !page.entries.isEmpty { try body(page.entries) }
            if let last = page.entries.last?.index {
                next = last + 1
                if let limit = remaining { remaining = limit - min(limit, UInt64(page.entries.count)) }
            } else if next == nil {
                next = page.commitIndex + 1
            }
            if remaining == 0 { return }
            if let to = range.to, let next, next > to { return }
            if page.entries.isEmpty || (next ?? 0) > page.commitIndex {
                guard follows else { return }
                Pause.until(.now + Self.logPollInterval)
            }
        }
    }

    /// Returns the most up-to-date peer that delivers the first page, together with that page.
    private func choose(_ region: String?, _ peer: PeerName?, _ range: LogRange) throws -> (PeerTarget, LogDocument) {
        let view = clusterView()
        guard let region = view.region(named: region) else { throw view.unknown(region ?? "") }
        var candidates = region.respondents
        if let peer {
            guard let id = region.peer(named: peer), let found = region.peers.first(where: { $0.id == id }) else {
                throw CommandError(
                    "there is no peer \(printable(peer)) in the region", name: "unknown_peer", exitCode: 64)
            }
            guard found.status != nil else { throw unavailable("\(found.name): \(found.failureText)") }
            candidates = [found]
        }
        var reason = region.synopsis
        for peer in candidates {
            let target = peer.report.target
            do {
                return (target, try fetch(range, from: target))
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
            } catch let error as CommandError where error.name == "unreachable" {
                Pause.until(.now + Self.logPollInterval)
            }
        }
    }

    private func unavailable(_ reason: String, isDenied: Bool = false) -> CommandError {
        let message = "no peer returns its log: \(reason)"
        return isDenied ? .denied(message) : .unreachable(message)
    }

    private func fetch(_ range: LogRange, from target: PeerTarget) throws -> LogDocument {
        try document(Endpoints.log, query: range.pageQuery, of: target)
    }
}
