// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Glibc
import POSIX

/// The processes of one measured program, the requests that are sent to them, and the results.
final class BenchGroup {
    let directory: String
    let members: [LocalPeer]
    var result: BenchDocument.Group
    private(set) var program: any BenchProgram
    private var processes: [LocalPeer: ChildProcess] = [:]
    private var prepared: ArraySlice<BenchRequest> = []
    private var preparedBytes = 0
    private var lastBlock: BlockID?

    init(_ program: any BenchProgram, size: Int, in parent: String) throws {
        self.program = program
        directory = "\(parent)/\(program.name)"
        members = try (1...size).map(LocalPeer.init)
        result = BenchDocument.Group(name: program.name)
        guard mkdir(directory, 0o755) == 0 else { throw LabError("cannot make \(directory): \(errorText())") }
    }

    var name: String { program.name }
    var pids: [Int32] { processes.values.map(\.pid) }
    var highestTerm: UInt64 { members.compactMap { program.progress(of: $0)?.term }.max() ?? 0 }
    func commits(of member: LocalPeer) -> UInt64? { program.progress(of: member)?.commits }
    func member(after member: LocalPeer) -> LocalPeer { members[member.id % members.count] }

    // MARK: - Requests

    /// Builds requests in advance, so that building them is not measured.
    func prepare(_ count: Int, bytes: Int) throws {
        if preparedBytes != bytes { prepared = [] }
        preparedBytes = bytes
        while prepared.count < count {
            prepared.append(try program.makeRequest(bytes: bytes, after: prepared.last?.block ?? lastBlock))
        }
    }

    func nextRequest(bytes: Int) throws -> [UInt8] {
        try prepare(1, bytes: bytes)
        let request = prepared.removeFirst()
        lastBlock = request.block
        return request.bytes
    }

    // MARK: - Processes

    private func logFile(of member: LocalPeer) -> String { "\(directory)/\(member.id).log" }

    func start(_ member: LocalPeer) throws {
        let command = try program.setUp(member, of: members, dataDirectory: "\(directory)/\(member.id)")
        processes[member] = try ChildProcess(command, output: logFile(of: member))
    }

    func send(_ signal: Int32, to member: LocalPeer) { processes[member]?.sendToGroup(signal) }

    func awaitEnd(of member: LocalPeer) throws {
        let end = ContinuousClock.now + .seconds(20)
        while processes[member]?.runs == true {
            guard .now < end else { throw LabError("member \(member.id) does not end; see \(logFile(of: member))") }
            usleep(1_000)
        }
        processes[member] = nil
    }

    /// Throws if the run was interrupted, or if a member has exited, which invalidates every figure.
    func check() throws {
        try checkInterruption()
        for (member, process) in processes where !process.runs {
            let log = lastLines(of: logFile(of: member), 3).joined(separator: " | ")
            throw LabError("member \(member.id) ended: \(log)")
        }
    }

    func stop() {
        for member in members { send(SIGKILL, to: member) }
        for member in members { try? awaitEnd(of: member) }
    }

    func awaitLeader() throws -> LocalPeer {
        try wait("has no leader", pauseUS: 5_000) { members.first { processes[$0] != nil && program.isLeader($0) } }
    }

    /// Waits until there is a leader and every member knows all commits.
    func awaitAgreement() throws {
        try wait("does not agree", pauseUS: 10_000) {
            let known = Set(members.map(commits))
            return known.count == 1 && known != [nil] && members.contains(where: program.isLeader) ? () : nil
        }
    }

    /// Polls until `value` returns something. The default time is enough for an election or for catching up.
    func wait<Value>(_ problem: String, seconds: Int = 30, pauseUS: UInt32, for value: () -> Value?) throws -> Value {
        let end = ContinuousClock.now + .seconds(seconds)
        while .now < end {
            if let value = value() { return value }
            try check()
            usleep(pauseUS)
        }
        throw LabError("\(name) \(problem) after \(seconds) s; see the logs in \(directory)")
    }
}
