// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import NIOCore
import Vocabulary

/// Collects the files of `prodha bundle`. It asks all peers for their status, and then those that answered for
/// everything else at once, so a silent peer delays it by only one timeout.
public struct BundleCollector: Sendable {
    /// The possible numbers of log entries from each peer.
    public static let logEntries = 1...20_000
    /// Half an hour of blocks.
    public static let defaultLogEntries = 3600
    /// The deepest nesting of a configuration. Each level is indented further, so a few bytes could become very many.
    private static let maxDepth = 16
    /// For all pages of one peer's log together.
    private static let longestLogReading = TimeAmount.minutes(2)

    private let client: ClusterClient
    private let logEntries: UInt64
    private let toolVersion: String
    private let scrubber: Scrubber
    private let limits: SupportBundle.Limits
    private let progress: @Sendable (String) -> Void

    /// - Parameter logEntries: the number of entries to fetch from each peer.
    public init(
        _ client: ClusterClient, logEntries: Int = defaultLogEntries, toolVersion: String,
        limits: SupportBundle.Limits = .usual, progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.client = client
        self.logEntries = UInt64(max(1, logEntries))
        self.toolVersion = toolVersion
        scrubber = Scrubber(known: client.credentials.secrets)
        self.limits = limits
        self.progress = progress
    }

    /// Blocks the calling thread, which must not be the event loop's.
    public func collect() throws(CommandError) -> SupportBundle {
        progress("asking all peers for their status")
        var inspection = client.inspectAndWait()
        inspection.reports = inspection.reports.map { $0.scrubbed(scrubber) }
        let view = ClusterView(inspection)
        guard view.verdict != .unreachable else {
            let message = "no bundle was made: \(view.synopsis)"
            throw view.isDenied ? .denied(message) : .unreachable(message)
        }
        let answered = inspection.reports.filter { $0.answer != nil }
        progress("asking \(counted(answered.count, "peer")) for logs, metrics and configuration")
        let requests = answered.map { fetch(from: $0.target) }
        guard let answers = try? client.wait(for: EventLoopFuture.whenAllSucceed(requests, on: client.eventLoop)),
            !Invocation.current.isStopped
        else { throw .unreachable("no bundle was made: stopped waiting") }
        var bundle = SupportBundle(
            region: inspection.quorumInFile.keys.first ?? view.regions.first?.name, made: .now,
            toolVersion: toolVersion, scrubber: scrubber, limits: limits)
        let status = Report<ClusterView>(format: .table, width: Terminal.unlimited).text(view)
        bundle.add("status.txt", "what prodha status shows", text: status)
        bundle.add("status.json", "the same for scripts", document: view.document)
        let byTarget = Dictionary(zip(answered.map(\.target), answers)) { first, _ in first }
        addIncident(view, byTarget, to: &bundle)
        addLosses(view, to: &bundle)
        for region in view.regions { add(region, byTarget, to: &bundle) }
        let doctor = Report<Examination>(format: .table, width: Terminal.unlimited).text(Examination(view))
        bundle.add("doctor.txt", "what prodha doctor shows", text: doctor)
        bundle.add("doctor.json", "the same for scripts", document: Examination(view).document)
        return bundle
    }

    // MARK: - Requests

    private enum Route: CaseIterable {
        case history, configuration, daemonLog, timeline, metrics

        var endpoint: any AnyEndpoint {
            switch self {
            case .history: Endpoints.history
            case .configuration: Endpoints.configuration
            case .daemonLog: Endpoints.daemonLog
            case .timeline: Endpoints.timeline
            case .metrics: Endpoints.metrics
            }
        }
    }

    /// Everything that one peer returned after its status.
    private struct Answers: Sendable {
        var bodies: [Route: Result<ByteBufferView, any Error>]
        var log: Log

        func body(_ route: Route) throws -> ByteBufferView { try bodies[route]?.get() ?? [] }
    }

    private struct Log: Sendable {
        /// Oldest first.
        var entries: [LogEntryDocument] = []
        /// The error that prevented reading further back.
        var error: (any Error)?
    }

    /// Sends all requests to one peer concurrently. The future never fails: errors are in the result.
    private func fetch(from target: PeerTarget) -> EventLoopFuture<Answers> {
        let bodies = Route.allCases.map { get($0.endpoint, query: nil, from: target) }
        let pager = LogPager(LogRange(limit: logEntries), .newestFirst)
        return EventLoopFuture.whenAllComplete(bodies, on: client.eventLoop)
            .and(fetchLog(pager, before: [], from: target, by: .now() + Self.longestLogReading))
            .map { Answers(bodies: Dictionary(uniqueKeysWithValues: zip(Route.allCases, $0)), log: $1) }
    }

    private func get(
        _ endpoint: any AnyEndpoint, query: String?, from target: PeerTarget
    ) -> EventLoopFuture<ByteBufferView> {
        client.send(endpoint, query: query, to: target).flatMapThrowing { try $0.successfulBody() }
    }

    /// Reads the log from its end, so that a failure costs the oldest entries. Each page has its own timeout.
    private func fetchLog(
        _ pager: LogPager, before newer: [LogEntryDocument], from target: PeerTarget, by deadline: NIODeadline
    ) -> EventLoopFuture<Log> {
        guard let query = pager.query else { return client.eventLoop.makeSucceededFuture(Log(entries: newer)) }
        guard .now() < deadline else {
            let error = PeerFailure.garbage("its log is too slow to read; ask for fewer with --log-entries")
            return client.eventLoop.makeSucceededFuture(Log(entries: newer, error: error))
        }
        return get(Endpoints.log, query: query, from: target).flatMapThrowing { body in
            var pager = pager
            let older = try pager.take(LogDocument(json: body))
            return (pager, older.map { $0.scrubbed(scrubber) } + newer)
        }.flatMap { fetchLog($0, before: $1, from: target, by: deadline) }.recover { Log(entries: newer, error: $0) }
    }

    private func reason(_ error: any Error, _ peer: PeerView) -> String {
        if let missing = error as? MissingLogEntries { return missing.description }
        let failure = PeerFailure(error, timeoutMS: client.timeoutMS)
        // This failure's message would begin with "not a status".
        if case .garbage(let what) = failure { return what }
        if case .httpError(status: 404, _, _) = failure {
            return "\(failure.message); upgrade this peer, because its version lacks that route"
        }
        return failure.message
    }

    // MARK: - Files

    private func addIncident(_ view: ClusterView, _ answers: [PeerTarget: Answers], to bundle: inout SupportBundle) {
        let incident: Incident = Incident(
            view.regions.map { region in
                let known = region.history {
                    try? HistoryDocument(json: answers[$0.report.target]?.body(.history) ?? []).scrubbed(scrubber)
                }
                return region.timeline(history: known?.history) {
                    try TimelineDocument(json: answers[$0]?.body(.timeline) ?? []).scrubbed(scrubber)
                }
            })
        let extent: String =
            incident.completeSince.map { ", complete from \($0) on" } ?? (incident.isComplete ? "" : ", incomplete")
        bundle.add(
            "incident.txt", "the timeline of the incident\(extent)",
            text: Report<Incident>(format: .table, width: Terminal.unlimited).text(incident))
    }

    /// The records have the ids and actions of transactions, but not their data.
    private func addLosses(_ view: ClusterView, to bundle: inout SupportBundle) {
        // A silent region may have been given up, which the history of another one tells.
        let affected: [RegionView] = view.regions.filter { region in
            region.up == 0
                || region.answers.contains {
                    $0.status.production.superseded != nil || $0.status.production.keptLosses != nil
                }
        }
        let losses: [RegionLoss] = zip(affected, client.losses(of: affected, in: view, isPacked: false))
            .filter { $0.up > 0 || $1.givenUp != nil }.map(\.1)
        guard !losses.isEmpty else { return }
        let report: Report<RegionLoss> = Report(format: .table, width: Terminal.unlimited)
        bundle.add("loss.txt", "what prodha history --loss shows", text: report.text(losses))
        bundle.add("loss.json", "the same for scripts", document: report.document(losses))
        for loss in losses where !loss.isComplete {
            let folder: String = SupportBundle.fileName(loss.region ?? "group")
            bundle.leaveOut("\(folder)/loss", "its record of a loss", because: "no peer returned all of it")
        }
    }

    private func add(_ region: RegionView, _ answers: [PeerTarget: Answers], to bundle: inout SupportBundle) {
        let folder = SupportBundle.fileName(region.name ?? "group")
        for peer in region.peers {
            add(
                peer, answers[peer.report.target], in: "\(folder)/\(peer.id.map { "peer-\($0)" } ?? "peer")",
                to: &bundle)
        }
    }

    private func add(_ peer: PeerView, _ answers: Answers?, in folder: String, to bundle: inout SupportBundle) {
        guard let answers, let answer = peer.report.answer else {
            return bundle.leaveOut(folder, "\(peer.name), all of it", because: peer.failureText)
        }
        /// Records the file as missing if `add` throws.
        func file(_ name: String, _ what: String, add: (_ path: String, _ what: String) throws -> Void) {
            do {
                try add("\(folder)/\(name)", "\(peer.name): \(what)")
            } catch {
                bundle.leaveOut("\(folder)/\(name)", "\(peer.name): \(what)", because: reason(error, peer))
            }
        }
        func json(_ name: String, _ what: String, _ document: () throws -> some Document) {
            file(name, what) { bundle.add($0, $1, document: Tree(encoding: try document())) }
        }
        json("status.json", "its status") { answer.status }
        json("group.json", "what it knows of every peer") {
            GroupDocument(region: answer.status.peer.region, peer: answer.id, peers: answer.known)
        }
        json("history.json", "what operators did, and who led") {
            try HistoryDocument(json: answers.body(.history)).scrubbed(scrubber)
        }
        json("configuration.json", "its effective configuration") {
            let document = try ConfigurationDocument(json: answers.body(.configuration)).scrubbed(scrubber)
            guard JSONValue.object(document.configuration).depth <= Self.maxDepth else {
                throw MalformedDocument(what: "it is nested more than \(Self.maxDepth) levels deep")
            }
            return document
        }
        file("metrics.txt", "its metrics") { path, what in
            guard let text = String(validating: try answers.body(.metrics), as: UTF8.self) else {
                throw MalformedDocument(what: "it is not UTF-8 text")
            }
            bundle.add(path, what, text: text)
        }
        file("daemon.log", "the latest lines of its own log") { path, what in
            // The bundle scrubs these lines together, because a private key spans several.
            let log = try DaemonLogDocument(json: answers.body(.daemonLog))
            let older = log.dropped > 0 ? " (\(log.dropped) older ones are no longer kept)" : ""
            bundle.add(path, what + older, lines: log.lines)
        }
        file("events.jsonl", "its timeline") { path, what in
            let timeline = try TimelineDocument(json: answers.body(.timeline)).scrubbed(scrubber)
            let older: String = timeline.completeSince == nil ? "" : " (older events are no longer kept)"
            bundle.add(path, what + older, documents: timeline.events)
        }
        file("log.jsonl", "the newest entries of its log") { path, what in
            let log = answers.log
            if log.entries.isEmpty, let error = log.error { throw error }
            let missing = log.error.map {
                "\(counted(log.entries.count, "entry", "entries")) only: \(reason($0, peer))"
            }
            bundle.add(path, what, documents: log.entries, missing: missing)
        }
    }
}

extension JSONValue {
    fileprivate var depth: Int {
        switch self {
        case .null, .bool, .integer, .number, .string: 0
        case .array(let items): 1 + (items.map(\.depth).max() ?? 0)
        case .object(let members): 1 + (members.values.map(\.depth).max() ?? 0)
        }
    }
}
