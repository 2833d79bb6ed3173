// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// All that a peer can ask of root on its machine. It has no path, no option and no command, because the peer is
/// unprivileged and talks to the network. Root plans the action from its own files, and refuses as it does for an operator.
public struct RootRequest: Hashable, Sendable {
    public enum Action: String, Codable, CaseIterable, Sendable {
        /// The peer, and its nodeos if it has one.
        case restart
        case restartPeer = "restart_peer"
        case restartNodeos = "restart_nodeos"
        case reinit
        case snapshot
        /// The snapshot of `snapshots/create`, for which the peer has judged that the group can spare its nodeos.
        case supply

        /// It stops nodeos or the peer, and so has a plan.
        public var hasPlan: Bool { self != .snapshot && self != .supply }

        /// The command that root runs.
        public var command: String {
            switch self {
            case .restart: "prodha restart"
            case .restartPeer: "prodha restart peer"
            case .restartNodeos: "prodha restart nodeos"
            case .reinit: "prodha reinit"
            case .snapshot, .supply: "prodha snapshot"
            }
        }
    }

    public enum Mode: String, Codable, CaseIterable, Sendable {
        /// A dry run.
        case plan
        /// Carries out the plan that root has made under the same id.
        case confirm
        /// Plans, and carries the plan out.
        case run
    }

    /// In bytes.
    public static let longestLine: Int = 64
    /// In seconds. Root ignores an older request, so that none is carried out after its caller has given up.
    public static let lifetime: Int = 20
    /// In seconds. By then root has answered a request, or will ignore it.
    public static let answerTimeout: Int = lifetime + 10
    private static let idLength: Int = 16

    public let action: Action
    public let mode: Mode
    /// Root only repeats it in its answer, by which the caller recognizes that.
    public let id: String

    /// Nil unless the id has 16 hex digits in lower case, and the action has that mode.
    public init?(_ action: Action, _ mode: Mode, id: String) {
        guard id.utf8.count == Self.idLength, id.utf8.allSatisfy("0123456789abcdef".utf8.contains),
            action.hasPlan || mode == .run
        else { return nil }
        (self.action, self.mode, self.id) = (action, mode, id)
    }

    /// With a new id.
    public init(running action: Action) {
        (self.action, mode, id) = (action, .run, padded(UInt64.random(in: 0 ... .max), Self.idLength, radix: 16))
    }

    public init?(line: String) {
        let words: [String] = line.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        guard words.count == 3, let action = Action(rawValue: words[0]), let mode = Mode(rawValue: words[1]) else {
            return nil
        }
        self.init(action, mode, id: words[2])
    }

    /// The whole content of the request's file, such as `reinit plan 0123456789abcdef`.
    public var line: String { "\(action.rawValue) \(mode.rawValue) \(id)" }

    /// Nil for an action without a plan.
    public func with(_ mode: Mode) -> RootRequest? { RootRequest(action, mode, id: id) }
}

/// The body of `machine/request`.
public struct MachineRequest: Codable, Hashable, Sendable {
    /// Any other peer refuses, so that neither a load balancer nor an outdated address can lead to another machine.
    public var region: String
    public var peer: Int
    public var action: RootRequest.Action
    public var mode: RootRequest.Mode
    public var id: String

    public init(_ request: RootRequest, region: String, peer: Int) {
        (self.region, self.peer) = (region, peer)
        (action, mode, id) = (request.action, request.mode, request.id)
    }
}

/// What root has printed for a request so far, and how that has ended.
public struct RootAnswer: Document {
    public struct Result: Codable, Hashable, Sendable {
        /// `done`, `unchanged` or `would_begin`.
        public var outcome: String
        /// What the command prints in each format.
        public var table: String
        public var tsv: String
        public var document: JSONValue
        /// What the plan of a restore replaces or deletes.
        public var losses: [String]

        public init(outcome: String, table: String, tsv: String, document: JSONValue, losses: [String] = []) {
            (self.outcome, self.table, self.tsv) = (outcome, table, tsv)
            (self.document, self.losses) = (document, losses)
        }
    }

    public struct Failure: Codable, Hashable, Sendable {
        public var name: String
        public var message: String
        public var exitCode: Int32
        /// Those of `prodha validate`, if a file has an error.
        public var findings: JSONValue?

        public init(name: String, message: String, exitCode: Int32, findings: JSONValue? = nil) {
            (self.name, self.message, self.exitCode, self.findings) = (name, message, exitCode, findings)
        }
    }

    /// Older lines are dropped, and longer ones are cut.
    public static let mostLines: Int = 100
    public static let longestLine: Int = 1000

    /// See `RootRequest.line`.
    public var request: String
    /// If it is false without a result or a failure, the command was killed.
    public var running: Bool = true
    /// The command's standard error, after the dropped lines.
    public var lines: [String] = []
    public var droppedLines: Int = 0
    /// What the command is waiting for.
    public var progress: String?
    public var result: Result?
    public var failure: Failure?

    public init(to request: RootRequest) { self.request = request.line }

    public mutating func append(line: String) {
        lines.append(printable(line, limit: Self.longestLine))
        guard lines.count > Self.mostLines else { return }
        lines.removeFirst()
        droppedLines += 1
    }

    /// The lines for a caller that has shown `count` already, the dropped ones included.
    public func lines(after count: Int) -> ArraySlice<String> {
        lines.dropFirst(count > droppedLines && droppedLines >= 0 ? count - droppedLines : 0)
    }
}

/// The answer of `machine` and of `machine/request`.
public struct MachineDocument: Document {
    public var schemaVersion: SchemaVersion = .current
    /// The request that root has not taken yet.
    @Nullable public var pending: String?
    /// Root's answers to the last two requests, the newest first.
    public var answers: [RootAnswer]

    public init(pending: String?, answers: [RootAnswer]) {
        self.pending = pending
        self.answers = answers
    }

    /// The request that keeps root from taking another one.
    public var active: String? { answers.first(where: \.running)?.request ?? pending }

    public func answer(to request: RootRequest) -> RootAnswer? { answers.first { $0.request == request.line } }
}
