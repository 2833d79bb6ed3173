// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// Says why a nodeos does not answer, and names the one next step. Each remedy fits on a line.

extension CheckInput {
    /// In characters. While nodeos loads a snapshot, the progress is the last line of its log.
    private static let longestProgress: Int = 80

    var symptomOfOutage: Symptom {
        var symptom: Symptom = isOutOfRoom ? lackOfRoom : diagnosis
        symptom.isExpected = isInMaintenance(status.peer.id)
        return symptom
    }

    /// What follows when the operator has made room on a disk that has stopped nodeos.
    var stepAfterMakingRoom: String {
        switch outage?.automaticRestore {
        // The trial of a restore is refused by a nodeos that finds its disk full.
        case .noRoom?, .due?, .refused?: "nodeos is then restored automatically"
        default: "then: \(command(needsRestore ? "reinit" : "restart"))"
        }
    }

    /// nodeos is down, and neither runs nor is in the hands of a command. So a full disk may be the cause.
    var mayHaveEnded: Bool {
        status.nodeos?.reachable == false && ![.running, .restoring, .restarting].contains(outage?.state)
    }

    private var outage: NodeosOutage? { status.evidence.outage }
    private var needsRestore: Bool { [.dirty, .missing, .unusable].contains(outage?.state) }
    private var isOutOfRoom: Bool {
        mayHaveEnded && (status.hasFullDiskOfNodeos || outage?.automaticRestore == .noRoom)
    }

    private func command(_ name: String) -> String { "prodha \(name) {name}{config}" }

    private var lackOfRoom: Symptom {
        let isDirty: Bool = outage?.state == .dirty
        // A full disk has a finding of its own, among whose effects this label stands.
        return Symptom(
            .its, "nodeos is down: its disk has no room" + (isDirty ? ", and its database is dirty" : ""),
            remedy: "on {host}, free disk space; \(stepAfterMakingRoom)",
            label: !status.hasFullDiskOfNodeos ? "no room" : isDirty ? "nodeos dirty" : nil)
    }

    private var diagnosis: Symptom {
        let progress: String = outage?.progress.map { ": \(printable($0, limit: Self.longestProgress))" } ?? ""
        switch outage?.state {
        case .restoring?:
            return Symptom(
                .its, "nodeos is being restored\(progress)", remedy: "wait until it has caught up", label: "restoring")
        case .restarting?:
            return Symptom(
                .its, "nodeos is being restarted\(progress)", remedy: "wait until it has caught up", label: "restarting"
            )
        case .dirty?: return unusableState("its database is dirty", label: "nodeos dirty")
        case .missing?: return unusableState("its state is missing", label: "no state")
        case .unusable?: return unusableState("it cannot start with its state", label: "unusable state")
        case .stopped?:
            return Symptom(
                .its, "nodeos is stopped", remedy: remedyForUnfinishedCommand ?? command("restart"),
                label: "nodeos stopped")
        case .running?:
            return Symptom(
                .its, "nodeos runs and does not answer",
                remedy: remedyForUnfinishedCommand ?? "if it hangs: \(command("restart")); else check nodeos.http")
        default:
            // The peer cannot see nodeos's state and has no automatic restore, or it runs version 0.6.0.
            let start: String = remedyForUnfinishedCommand ?? command("restart")
            return Symptom(
                .its, NodeosFault.unreachable.text,
                remedy: "\(start); after a crash: \(command("reinit")); else check nodeos.http")
        }
    }

    private func unusableState(_ cause: String, label: String) -> Symptom {
        let local: String = "on {host}: prodha reinit{config}"
        let (obstacle, remedy): (String?, String) =
            switch outage?.automaticRestore {
            case .due?: (nil, "wait: it is restored automatically once its peer has a leader")
            case .failed?: ("the automatic restore has failed", command("reinit"))
            case .noSnapshot?:
                ("no snapshot can restore it", "\(local) --from FILE; or start nodeos with --replay-blockchain")
            case .onlyLeader?: ("only the leader could make a snapshot", "\(local) --allow-leader")
            case .onlyBlockLog?:
                (
                    "a restore would move the only block log aside",
                    "start another nodeos; or to accept that, \(local) --replace-block-log"
                )
            case .refused?: ("the automatic restore is refused", "to see why: \(command("reinit"))")
            default: (nil, command("reinit"))
            }
        return Symptom(
            .its, "nodeos is down: \(cause)" + (obstacle.map { ", and \($0)" } ?? ""), remedy: remedy, label: label)
    }
}
