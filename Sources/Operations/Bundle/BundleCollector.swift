// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import FoundationEssentials
import HTTP
import NIOCore

/// Asks all peers for their status, and then those that answered for everything else at the same time. A silent peer delays
/// this by one timeout.
public struct BundleCollector: Sendable {
    /// The possible numbers of log entries from each peer.
    public static let logEntries = 1...20_000
    /// Half an hour of blocks.
    public static let usualLogEntries = 3600

    private let inspector: Inspector
    private let logEntries: UInt64
    private let toolVersion: String
    private let scrubber: Scrubber
    private let limits: SupportBundle.Limits
    private let progress: @Sendable (String) -> Void

    /// - Parameter logEntries: from each peer.
    public init(
        _ inspector: Inspector, logEntries: Int = usualLogEntries, toolVersion: String,
        limits: SupportBundle.Limits = .usual, progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.inspector = inspector
        self.logEntries = UInt64(max(1, logEntries))
        self.toolVersion = toolVersion
        scrubber = Scrubber(known: [inspector.credentials.token].compactMap { $0 })
        self.limits = limits
        self.progress = progress
    }

    /// Blocks the calling thread, which must not be the event loop's.
    public func collect() throws(CommandError) -> SupportBundle {
        progress("asking all peers how they are")
        let inspection = inspector.inspectAndWait().scrubbed(scrubber)
        let view = ClusterView(inspection)
        guard view.verdict != .unreachable else {
            let message = "no bundle was made: \(view.headline)"
            throw view.isDenied ? .denied(message) : .unreachable(message)
        }
        let answered = inspection.reports.filter { $0.answer != nil }
        progress("asking \(counted(answered.count, "peer")) for logs, metrics and configuration")
        let answers = answers(of: answered.map(\.target))
        guard !Invocation.current.isStopped else { throw .unreachable("no bundle was made: stopped waiting") }
        let made = UTCInstant(unixMilliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        let region = inspection.ownRegion ?? view.regions.first?.name
        var bundle = SupportBundle(
            region: region, made: made, toolVersion: toolVersion, scrubber: scrubber, limits: limits)
        fill(&bundle, view, answers)
        return bundle
    }

    // MARK: - Asking

    private typealias Told<Value: Sendable> = Result<Value, Reason>

    private struct Reason: Error, CustomStringConvertible {
        var description: String
    }

    private struct Log: Sendable {
        /// Oldest first.
        var entries: [LogEntryDocument] = []
        /// Why some of the wanted entries are missing.
        var missing: String?
    }

    /// What one peer answered beside its status, by path.
    private struct Answers: Sendable {
        var target: PeerTarget
        var bodies: [String: Told<ByteBuffer>]
        var log: Log

        func read<Value>(_ path: String, _ body: (ByteBufferView) throws -> Value) -> Told<Value> {
            BundleCollector.read(bodies[path] ?? .failure(Reason(description: "it was not asked")), body)
        }

        func document<Answer: Document>(_: Answer.Type, _ path: String, _ scrubber: Scrubber) -> Told<Answer> {
            read(path) { try Answer(json: $0).scrubbed(scrubber) }
        }
    }

    private enum Path {
        static let history = "/v1/prodha/history"
        static let configuration = "/v1/prodha/configuration"
        static let daemonLog = "/v1/prodha/daemon_log"
        static let events = "/v1/prodha/events?once=true"
        static let metrics = "/metrics"
        static let all = [history, configuration, daemonLog, events, metrics]
    }

    private static func read<Value>(
        _ told: Told<ByteBuffer>, _ body: (ByteBufferView) throws -> Value
    ) -> Told<Value> {
        told.flatMap { bytes in
            Result { try body(bytes.readableBytesView) }.mapError { Reason(description: "\($0)") }
        }
    }

    private func answers(of targets: [PeerTarget]) -> [Answers] {
        let loop = inspector.eventLoop
        let deadline = NIODeadline.now() + .milliseconds(inspector.timeoutMS)
        let all = loop.flatSubmit {
            EventLoopFuture.whenAllSucceed(
                targets.map { target in
                    let bodies = Path.all.map { path in self.ask(path, of: target, by: deadline).map { (path, $0) } }
                    return EventLoopFuture.whenAllSucceed(bodies, on: loop)
                        .and(self.log(of: target, Log(), before: nil, by: deadline))
                        .map { Answers(target: target, bodies: Dictionary(uniqueKeysWithValues: $0), log: $1) }
                }, on: loop)
        }
        // Stopped by the operator; none of the calls fails.
        return (try? inspector.wait(for: all)) ?? []
    }

    /// Never fails: the result says why there is no answer.
    private func ask(
        _ path: String, of target: PeerTarget, by deadline: NIODeadline
    ) -> EventLoopFuture<Told<ByteBuffer>> {
        let timeoutMS = inspector.timeoutMS
        let rest = max(1, (deadline - .now()).nanoseconds / 1_000_000)
        return inspector.send(.GET, path, to: target, timeoutMS: rest).map { answer -> Told<ByteBuffer> in
            if answer.status == .ok { return .success(answer.body) }
            let name = (try? ErrorDocument(json: answer.body.readableBytesView))?.error.name
            let failure = PeerFailure.httpError(status: Int(answer.status.code), name: name, message: "")
            return .failure(Reason(description: failure.message))
        }.recover { error in
            let failure = (error as? HTTPClientError).map {
                PeerFailure($0, place: target.api?.place ?? "", timeoutMS: timeoutMS)
            }
            // The message of this failure speaks of a status.
            if case .garbage(let what)? = failure { return .failure(Reason(description: what)) }
            return .failure(Reason(description: failure?.message ?? "\(error)"))
        }
    }

    /// Gets the newest entries, page by page backwards.
    /// - Parameter index: only entries before it; nil: all.
    private func log(
        of target: PeerTarget, _ log: Log, before index: UInt64?, by deadline: NIODeadline
    ) -> EventLoopFuture<Log> {
        let limit = min(logEntries - UInt64(log.entries.count), LogFeed.pageEntries)
        let query = "/v1/prodha/log?limit=\(limit)" + (index.map { "&to=\($0 - 1)" } ?? "")
        return ask(query, of: target, by: deadline).flatMap { told in
            var log = log
            let page: LogDocument
            switch Self.read(told, { try LogDocument(json: $0) }) {
            case .success(let told): page = told
            case .failure(let reason):
                log.missing = reason.description
                return inspector.eventLoop.makeSucceededFuture(log)
            }
            // Each page must go back further, whatever a peer answers.
            let entries = page.entries.filter { entry in index.map { entry.index < $0 } ?? true }.suffix(Int(limit))
            log.entries.insert(contentsOf: entries.map { $0.scrubbed(scrubber) }, at: 0)
            guard let first = entries.first?.index, first > max(1, page.firstIndex), log.entries.count < logEntries
            else { return inspector.eventLoop.makeSucceededFuture(log) }
            return self.log(of: target, log, before: first, by: deadline)
        }
    }

    // MARK: - Filling

    /// No line is broken.
    private static let width = 10_000
    /// Levels of a configuration. Each is indented further, so a few bytes could become very many.
    private static let maxDepth = 16

    private func fill(_ bundle: inout SupportBundle, _ view: ClusterView, _ all: [Answers]) {
        let status = StatusScreen(width: Self.width).lines(view).map { $0 + "\n" }.joined()
        bundle.add("status.txt", "what prodha status shows", text: status)
        bundle.add("status.json", "the same for scripts", document: view.document)
        for region in view.regions {
            let folder = SupportBundle.fileName(region.name ?? "group")
            let told = region.tellers.compactMap { peer in
                all.first { $0.target == peer.report.target }.map { (peer, $0) }
            }
            if !told.isEmpty {
                bundle.add(
                    "\(folder)/incident.txt", "\(region.name ?? "the group"): what happened, as log --incident tells",
                    text: incident(of: region, told))
            }
            for peer in region.peers {
                let place = "\(folder)/\(peer.id.map { "peer-\($0)" } ?? "peer")"
                if let answers = all.first(where: { $0.target == peer.report.target }), let answer = peer.report.answer
                {
                    fill(&bundle, place, peer.name, answer, answers)
                } else {
                    bundle.leaveOut(place, "\(peer.name), all of it", because: peer.failureText)
                }
            }
        }
    }

    private func fill(
        _ bundle: inout SupportBundle, _ place: String, _ peer: String, _ answer: PeerAnswer, _ answers: Answers
    ) {
        func add<Value>(
            _ file: String, _ what: String, _ told: Told<Value>, _ body: (_ file: String, _ what: String, Value) -> Void
        ) {
            let (file, what) = ("\(place)/\(file)", "\(peer): \(what)")
            switch told {
            case .success(let value): body(file, what, value)
            case .failure(let reason): bundle.leaveOut(file, what, because: "\(reason)")
            }
        }
        func addDocument(_ file: String, _ what: String, _ told: Told<some Document>) {
            add(file, what, told) { bundle.add($0, $1, document: Tree($2)) }
        }
        addDocument("status.json", "its status", .success(answer.status))
        let group = GroupDocument(region: answer.status.peer.region, peer: answer.status.peer.id, peers: answer.known)
        addDocument("group.json", "what it knows of every peer", .success(group))
        addDocument(
            "history.json", "what operators did, and who led",
            answers.document(HistoryDocument.self, Path.history, scrubber))
        let configuration = answers.read(Path.configuration) { body in
            let document = try ConfigurationDocument(json: body).scrubbed(scrubber)
            guard JSONValue.object(document.configuration).depth <= Self.maxDepth else {
                throw MalformedDocument(what: "it is nested more than \(Self.maxDepth) levels deep")
            }
            return document
        }
        addDocument("configuration.json", "what it runs with", configuration)
        let metrics = answers.read(Path.metrics) { body in
            guard let text = String(validating: body, as: UTF8.self) else {
                throw MalformedDocument(what: "it is no text")
            }
            return text
        }
        add("metrics.txt", "its metrics", metrics) { bundle.add($0, $1, text: $2) }
        // Not scrubbed here: a key may have several lines.
        add(
            "daemon.log", "the latest lines of its own log",
            answers.read(Path.daemonLog) { try DaemonLogDocument(json: $0) }
        ) {
            let older = $2.dropped > 0 ? " (\($2.dropped) older ones are no longer kept)" : ""
            bundle.add($0, $1 + older, lines: $2.lines)
        }
        add("events.jsonl", "what happened at it", answers.document(EventsDocument.self, Path.events, scrubber)) {
            bundle.add($0, $1 + ($2.missed ? " (older ones are no longer kept)" : ""), documents: $2.events)
        }
        let log = answers.log
        if log.entries.isEmpty, let missing = log.missing {
            bundle.leaveOut("\(place)/log.jsonl", "\(peer): its log", because: missing)
        } else {
            bundle.add(
                "\(place)/log.jsonl", "\(peer): the newest entries of its log", documents: log.entries,
                missing: log.missing.map { "\(counted(log.entries.count, "entry", "entries")) alone: \($0)" })
        }
    }

    /// - Parameter told: peers that answered, the best informed first.
    private func incident(of region: RegionView, _ told: [(PeerView, Answers)]) -> String {
        var notes: [String] = []
        for peer in region.peers where peer.status == nil {
            notes.append("\(peer.name) tells nothing: \(peer.failureText)")
        }
        let testimonies = told.compactMap { peer, answers -> Incident.Testimony? in
            guard let id = peer.id, let answer = peer.report.answer,
                case .success(let events) = answers.document(EventsDocument.self, Path.events, scrubber)
            else {
                notes.append("\(peer.name) tells no events")
                return nil
            }
            return Incident.Testimony(
                peer: id, term: answer.status.raft.term,
                clock: answer.clockOffset.map {
                    .init(peer: id, offset: $0, uncertainty: answer.roundTrip.value / 2)
                }, events: events.events, missed: events.missed)
        }
        let log = told.lazy.map(\.1.log.entries).first { !$0.isEmpty } ?? []
        let incident = Incident(region: region.name, testimonies: testimonies, log: log, notes: notes)
        return Report<Incident>(format: .table, width: Self.width).text(incident)
    }
}

extension LogEntryDocument {
    /// Only texts of operators can contain secrets.
    fileprivate func scrubbed(_ scrubber: Scrubber) -> LogEntryDocument {
        guard region?.act != nil || operation != nil else { return self }
        let alone = LogDocument(firstIndex: index, lastIndex: index, commitIndex: index, entries: [self])
        if let clean = try? alone.scrubbed(scrubber).entries.first { return clean }
        var bare = self
        (bare.region, bare.operation) = (nil, nil)
        return bare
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

extension PeerFailure {
    fileprivate func scrubbed(_ scrubber: Scrubber) -> PeerFailure {
        switch self {
        case .refused, .noAnswer, .brokenOff, .otherSchemaVersion, .notListed: self
        case .cannotConnect(let text): .cannotConnect(scrubber.scrubbed(text))
        case .garbage(let what): .garbage(scrubber.scrubbed(what))
        case .httpError(let status, let name, let message):
            .httpError(
                status: status, name: name.map { scrubber.scrubbed($0) }, message: scrubber.scrubbed(message))
        case .someoneElse(let region, let id): .someoneElse(region: scrubber.scrubbed(region), id: id)
        case .cannotBeCalled(let text): .cannotBeCalled(scrubber.scrubbed(text))
        }
    }
}

extension Inspection {
    /// The region of the configuration file, if there is one.
    fileprivate var ownRegion: String? { quorumInFile.keys.first }

    /// An answer that is malformed without its secrets counts as a failure.
    fileprivate func scrubbed(_ scrubber: Scrubber) -> Inspection {
        var clean = self
        for index in reports.indices {
            guard case .answered(var answer) = reports[index].outcome else {
                // Now, since texts are shortened later, and half a secret would not be found.
                if let failure = reports[index].failure {
                    clean.reports[index].outcome = .failed(failure.scrubbed(scrubber))
                }
                continue
            }
            do throws(MalformedDocument) {
                var status = answer.status
                status.group = answer.known
                status = try status.scrubbed(scrubber)
                answer.known = status.group ?? []
                status.group = nil
                answer.status = status
                clean.reports[index].outcome = .answered(answer)
            } catch {
                clean.reports[index].outcome = .failed(.garbage("\(error)"))
            }
        }
        return clean
    }
}
