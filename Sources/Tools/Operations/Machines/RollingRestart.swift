// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha restart --all`: restarts one machine after the other, and stops at the first failure.
///
/// Each machine judges for itself whether the group can do without it, hands over, and answers when it is ready again. So
/// this only chooses the order, and has no state that would be lost with the caller.
public struct RollingRestart {
    public struct Report {
        let outcome: OutcomeKind
        let peers: [String]
        public let lines: [String]

        public var document: Tree {
            [
                "schema_version": 1, "outcome": outcome.rawValue, "changed": outcome == .done, "peers": peers,
                "text": lines,
            ]
        }
    }

    /// For a change of the shared settings to reach a peer, and for a peer to answer again.
    private static let timeout: Duration = .seconds(30)

    private let action: RootRequest.Action
    private let region: String?
    private let client: ClusterClient
    private let who: String

    /// - Parameter region: nil for all regions.
    public init(_ action: RootRequest.Action, region: String?, _ client: ClusterClient, who: String) {
        (self.action, self.region, self.client, self.who) = (action, region, client, who)
    }

    public func run(_ consent: RemoteMachine.Consent) throws(CommandError) -> Report {
        let members: [ClusterMember] = try members(in: client.viewForMachines())
        guard let first = members.first else {
            throw .usage("no peer there has a nodeos; give peer in place of nodeos")
        }
        // A peer that takes no requests must not end the work halfway.
        for member in members { _ = try machine(member).state() }
        let labels: [String] = members.map { machine($0).label }
        var plan: [String] =
            ["Plan: run \(action.command) on one machine after the other, and stop at the first failure."]
            + zip(1..., members).map { "  \($0). \(machine($1).label), \(Self.role(of: $1))" }
        switch consent {
        case .dryRun:
            let steps: String = try machine(first).perform(action, .dryRun).table
            plan += ["The first machine's steps:"] + steps.split(separator: "\n").map(String.init)
            return Report(outcome: .wouldBegin, peers: labels, lines: plan)
        case .given: plan.forEach(Invocation.current.narrate)
        case .ask(let confirm): try confirm(plan)
        }
        var done: [String] = []
        while case let rest = labels.filter({ !done.contains($0) }), !rest.isEmpty {
            var current: String?
            do throws(CommandError) {
                let next: RemoteMachine = try next(among: rest)
                current = next.label
                Invocation.current.narrate("\(done.count + 1) of \(labels.count): \(next.label)")
                let result: RootAnswer.Result = try next.perform(action, .given)
                for line in result.table.split(separator: "\n") { Invocation.current.narrate(String(line)) }
                done.append(next.label)
            } catch {
                throw Self.stopped(by: error, at: current, done: done, rest: rest.filter { $0 != current })
            }
        }
        return Report(outcome: .done, peers: done, lines: ["restarted \(enumeration(done))"])
    }

    private func machine(_ member: ClusterMember) -> RemoteMachine { RemoteMachine(member, client, who: who) }

    private static func role(of member: ClusterMember) -> String {
        if member.maintenancePurpose == .restart { return "whose last restart has not ended" }
        return member.peer.isLeader ? "the leader, which hands over first" : "a follower"
    }

    private static func sorted(_ members: [ClusterMember]) -> [ClusterMember] {
        RestartOrder.sorted(members.map(RestartOrder.Peer.init)).compactMap { peer in
            members.first { RestartOrder.Peer($0) == peer }
        }
    }

    /// All must answer: a machine that is left out would keep its old settings, and the command would report success.
    private func members(in view: ClusterView) throws(CommandError) -> [ClusterMember] {
        var regions: [RegionView] = view.regions
        if let region {
            guard let named = view.region(named: region) else { throw view.unknown(region) }
            regions = [named]
        } else if let unasked = regions.flatMap(\.heard).first(where: { view.region(named: $0.name) == nil }) {
            throw .refused(
                .noAnswer,
                "the peers of \(printable(unasked.name)) cannot be called from here; give --region, or the token of all regions",
                as: .unreachable)
        }
        for region in regions {
            let peers: [PeerView] = region.peers.filter { $0.id.map(region.wasRemoved) != true }
            guard let silent = peers.first(where: { $0.status == nil }) else { continue }
            let error: CommandError = RemoteMachine.silence(of: silent)
            throw regions.count > 1 ? error.followed(by: "To restart only another region, give --region") : error
        }
        return Self.sorted(
            view.members.filter { member in
                regions.contains { $0.name == member.region.name } && !member.region.wasRemoved(member.id)
                    && (action != .restartNodeos || member.status.nodeos != nil)
            })
    }

    /// Leadership may have moved since the plan, so the order is made again.
    ///
    /// A peer applies the shared settings that it has when it starts. An operator sets a key in the east and restarts at
    /// once; west/1 comes first, and would start with the old value if the change were still on its way.
    private func next(among labels: [String]) throws(CommandError) -> RemoteMachine {
        let outcome = Poll(timeout: Self.timeout).run { () -> Poll.Step<RemoteMachine> in
            let all: [ClusterMember] = client.clusterView().members
            let rest: [ClusterMember] = Self.sorted(all.filter { labels.contains(machine($0).label) })
            let silent: [String] = labels.filter { label in !rest.contains { machine($0).label == label } }
            guard silent.isEmpty, let next = rest.first else {
                return .waiting("no answer from \(enumeration(silent))")
            }
            let latest: String? = all.map(\.status).latestShared?.shared?.digest
            return next.status.shared?.digest == latest
                ? .done(machine(next))
                : .waiting("\(machine(next).label) does not have the latest shared configuration")
        }
        switch outcome {
        case .done(let next): return next
        case .timedOut(let obstacle): throw .refused(.notReady, "\(obstacle); see prodha status")
        case .interrupted: throw .refused(.interrupted, "stopped waiting", as: .interrupted)
        }
    }

    /// The exit code is the machine's own only if no other machine was restarted.
    /// - Parameter current: nil between two machines.
    static func stopped(by error: CommandError, at current: String?, done: [String], rest: [String]) -> CommandError {
        let sentences: [String?] = [
            (current.map { "at \($0), " } ?? "") + error.description,
            done.isEmpty ? nil : "Restarted: \(enumeration(done))",
            rest.isEmpty ? nil : "Not begun: \(enumeration(rest))",
        ]
        let message: String = paragraph(sentences.compactMap(\.self))
        return done.isEmpty
            ? CommandError(message, cause: error.cause, exitCode: error.exitCode, findings: error.findings)
            : CommandError(.halfway, message, findings: error.findings)
    }
}
