// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Operations
import Vocabulary

/// `join.json` in the archive of a machine that `--add-peer` has made. Its certificate has the invitation.
struct JoinRecord: Codable, Hashable {
    static let file: String = "join.json"

    /// The id of the member that leaves once this machine has its vote.
    var replaces: Int?

    var entry: Tar.Entry { Tar.Entry(name: Self.file, bytes: recordJSON(self), access: .everybody) }

}

/// The end of `prodha setup --install --start` on a new machine: waits until its peer has a vote, and then removes the member
/// that it replaces. It keeps no state, so a repetition finishes an interrupted run.
public struct MachineJoin {
    private static let interval: Duration = .milliseconds(500)

    private let machine: GroupPlan.Machine
    private let replaced: Int?
    private let configOption: ShellCommand
    /// The machine's installed `group.yaml`.
    private let file: String

    /// Nil unless `--add-peer` has made the archive.
    public init?(_ path: String, in root: String = UsualFile.folder) throws(CommandError) {
        let archive: MachineArchive = try MachineArchive(reading: path)
        guard let record = archive.join else { return nil }
        (machine, replaced) = (archive.machine, record.replaces)
        file = "\(archive.folder(in: root))/\(MachineArchive.groupFile)"
        configOption = GroupPlan(regions: [], name: archive.groupName).configOption
    }

    public func describe(in report: inout SetupReport) {
        let removal: String = replaced.map { ", and remove peer \($0) if that is still a member" } ?? ""
        report.steps.append(SetupStep(["It would wait until peer \(machine.id) has its vote\(removal)."]))
    }

    /// - Parameter who: the operator, for the group's history.
    public func finish(_ report: inout SetupReport, who: String) throws(CommandError) {
        let invocation: Invocation = Invocation.current
        let source: PeerSource = try TargetChoice(config: file, peer: nil).source(environment: invocation.environment)
        let client: ClusterClient = try invocation.client(
            source, timeout: invocation.defaultTimeout, CredentialChoice())
        invocation.stopsOnInterrupt()
        let own: MembersDocument.Member = try waitForVote(client)
        report.summary.append("peer \(machine.id) of \(machine.region) has its vote")
        guard let replaced else { return }
        let line: ProgressLine = ProgressLine()
        defer { line.clear() }
        let metadata: RequestMetadata = RequestMetadata(
            operation: "member-replace-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: who,
            reason: "replaced by \(machine.name)")
        let result: CommandResult = OperationRunner(client, progress: { line.show($0) }).replace(
            PeerName(id: replaced), with: MemberAddRequest(id: own.id, address: own.address),
            OperationRequest(region: machine.region, metadata))
        guard result.kind.isSuccess else { throw .halfway("\(result.message). \(RestartSequence.adviceToRepeat)") }
        report.isChanged = report.isChanged || result.kind == .done
        report.summary.append(result.kind == .done ? result.message : "peer \(replaced) is no member any more")
    }

    /// The leader adds the peer when that dials it. Until then the peer has no link, and can pass no request on.
    private func waitForVote(_ client: ClusterClient) throws(CommandError) -> MembersDocument.Member {
        let poll: Poll = Poll(every: Self.interval, timeout: .milliseconds(OperationRunner.joiningMS))
        let outcome: Poll.Outcome<MembersDocument.Member> = poll.run { () -> Poll.Step<MembersDocument.Member> in
            guard let leader = client.clusterView().region(named: machine.region)?.leaderStatus else {
                return .waiting("peer \(machine.id) reaches no leader of \(machine.region)")
            }
            guard let own = MembersDocument(leader).members.first(where: { $0.id == machine.id }) else {
                return .waiting("the leader, peer \(leader.peer.id), has not added peer \(machine.id)")
            }
            return own.voter ? .done(own) : .waiting("peer \(machine.id) is catching up, and must reach all members")
        }
        switch outcome {
        case .done(let own): return own
        case .timedOut(let state), .interrupted(let state):
            let addition: ShellCommand = "prodha member add \(machine.id) \(machine.address)\(machine.memberOptions)"
            throw .halfway(
                "the peer runs and has no vote yet: \(state). \(RestartSequence.adviceToRepeat). To learn the cause, "
                    + "run on another member: \(addition)\(configOption)")
        }
    }
}
