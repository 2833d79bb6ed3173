// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Gate
import Glibc
import Guard
import Logging
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// Asks the other members whether one has gone on alone, and tells returning members if this one has. `Survival.swift` and
/// `ReturnCheck` have the rules, and the guard's `SurvivorSearch` looks at the chain.
final class SurvivorWatch {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private var absent = AbsentMembers()
    /// The process ends in order to start again without its data.
    private(set) var isRejoining = false

    init(_ group: any Group, attachment: NodeosAttachment?) {
        self.group = group
        self.attachment = attachment
    }

    private var marks: MarkerFiles { MarkerFiles(directory: group.settings.atStart.dataDirectory) }

    /// Call this after each step of the replica.
    func follow() {
        for peer in absent.toAsk(after: group.replica.returnCheck) { group.links?.ask(peer) }
    }

    func runPeriodicTasks(_ now: Instant) {
        let unlinked = group.others.filter { !group.isLinked(to: $0) }
        for peer in absent.toAsk(among: unlinked, by: group.id, at: now) { group.links?.ask(peer) }
        group.problems.log(
            .superseded, if: group.replica.supersededBy != nil, at: now, level: .error,
            CanProduceReason.groupSuperseded.message)
    }

    // MARK: - Word from members

    func failedToReach(_ peer: PeerID, after length: Duration) {
        guard group.replica.returnCheck.unasked.contains(peer) else { return }
        group.perform { replica, now in
            replica.returnCheck.failedToReach(peer, attemptBegan: now + (.zero - length))
            return []
        }
        // The attempt was older than the return.
        if group.replica.returnCheck.unasked.contains(peer) { group.links?.ask(peer) }
    }

    func refusal(of greeting: Greeting) -> LinkRefusal? {
        switch group.replica.refusal(ofGreetingFrom: greeting.sender, group: greeting.group) {
        case .superseded(let successor, let takesAlong): .superseded(by: successor, takesAlong: takesAlong)
        case .joinsOtherGroup: .other("peer \(group.id) has no data yet, and follows the leader of another group")
        case .ownDataIsSuperseded:
            .other("peer \(group.id) has data that a survivor has superseded: run prodha rejoin there")
        case nil: nil
        }
    }

    func refused(by peer: PeerID, with refusal: LinkRefusal) {
        guard case .superseded(let successor, let takesAlong) = refusal,
            group.replica.state.groupID.map(successor.supersedes) == true
        else { return }
        group.perform { [self] replica, _ in
            guard replica.supersede(by: successor) else { return [] }
            // Before anything can show it: whoever has seen that the peer stops relies on that after a crash, too.
            do { try marks.markSuperseded(by: successor) } catch { group.logger.error("\(error)") }
            group.eventLoop.assumeIsolated().execute { self.wasSuperseded(source: peer) }
            return []
        }
        guard takesAlong else { return }
        do { try rejoin() } catch { group.logger.error("\(error)") }
    }

    private func wasSuperseded(source: PeerID) {
        group.announce(
            .member, "peer \(source) reports that a survivor continues the group; this peer stops until prodha rejoin",
            ["peer": .integer(Int64(source.value))], level: .critical)
        group.links?.closeAll(because: "a survivor continues the group")
    }

    // MARK: - The operator's commands

    /// `Replica.refusalOfSurvival` must be nil.
    func survive(_ act: OperatorAct) {
        let linked = Set(group.others.filter(group.isLinked))
        group.links?.closeAll(because: "peer \(group.id) continues alone")
        group.perform { $0.survive(act, takingAlong: linked, at: $1) }
        group.announce(.member, "peer \(group.id) continues the group as its only voter", act.details, level: .warning)
        attachment?.handle(.group(.survived))
    }

    func rejoin() throws {
        guard !isRejoining else { return }
        try marks.markForRejoining()
        isRejoining = true
        group.logger.warning("starts again without data, which moves to \(marks.directory)/\(MarkerFiles.formerFolder)")
        kill(getpid(), SIGTERM)
    }
}
