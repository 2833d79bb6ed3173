// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// How the faults that a peer publishes become findings. A check fails on each of its faults, unless its own evidence has
// already given it a more exact symptom.

extension NodeosFault {
    /// The row of the table that reports this fault.
    var check: Check {
        switch self {
        case .unreachable, .cannotBeResumed: .nodeosAnswers
        case .wrongChain, .unsupported, .otherProducers: .nodeosFits
        case .diverged, .orphaned: .nodeosBranch
        case .behind, .lagging: .nodeosHead
        case .clockOff, .nodeosClockOff: .clock
        case .linkPastGate, .lastingLinkPastGate: .p2pGate
        case .withoutVotes, .lacksVotes: .finalizerVotes
        case .signerFailing: .signer
        case .unsteady: .nodeosObeys
        }
    }
}

extension StatusDocument {
    /// What the peer publishes. A fault of a later version is left out, because only that version has its check.
    var nodeosFaults: [NodeosFault] {
        guard let nodeos else { return [] }
        if let names: [String] = nodeos.faults { return names.compactMap(NodeosFault.init) }
        // While a group is upgraded, its peers of version 0.6.0 give only the first obstacle and the condition.
        let chain: Chain? = evidence.chain
        let shown: KeyValuePairs<NodeosFault, Bool> = [
            .otherProducers: chain?.obstacle == .nodeosOtherProducers, .unreachable: !nodeos.reachable,
            .unsupported: nodeos.condition == .unsupported, .behind: nodeos.condition == .behind,
            .diverged: nodeos.condition == .diverged, .nodeosClockOff: chain?.obstacle == .nodeosClockOff,
            .withoutVotes: chain?.obstacle == .nodeosWithoutVotes, .unsteady: chain?.steady == false,
        ]
        return shown.filter(\.value).map(\.key)
    }
}

extension CheckInput {
    /// The symptom of the first published fault that belongs to that check and needs an operator.
    func symptomOfFault(for check: Check) -> Symptom? {
        guard let nodeos = status.nodeos else { return nil }
        // While nodeos is down, the other faults are those from before.
        return status.nodeosFaults.lazy.filter { $0.check == check && (nodeos.reachable || $0 == .unreachable) }
            .compactMap { symptom(of: $0, nodeos) }.first
    }

    /// Nil while the fault is part of normal operation, or if another one says the same.
    private func symptom(of fault: NodeosFault, _ nodeos: StatusDocument.Nodeos) -> Symptom? {
        let isUnsteady: Bool = status.nodeosFaults.contains(.unsteady)
        var symptom: Symptom = Symptom(.its, fault.text)
        switch fault {
        case .unreachable: return symptomOfOutage
        case .unsupported:
            symptom.remedy =
                "on {host}, run Spring 1.x, Leap 4 or Leap 5, with chain_api_plugin and producer_api_plugin"
        case .otherProducers:
            symptom.remedy =
                "on {host}, write your producer into nodeos.producers in {file}, then: systemctl restart {service}"
            symptom.sources = ["the schedule"]
        case .diverged, .orphaned:
            // Without a quorum, its last block may only be waiting for a commit.
            guard isUnsteady || fault == .orphaned, status.evidence.inQuorum else { return nil }
            // It may only hold the group's next block, and its data may be the last copy of the chain.
            symptom.remedy =
                hasOtherWorkingNodeos
                ? caution(before: "prodha reinit {name}{config}")
                : "keep its data, because no other nodeos of the group works; repair another one first"
        case .behind:
            // Each block reaches nodeos some milliseconds after its commit.
            let distance: Int64 = nodeos.distance ?? 0
            guard nodeos.condition == .behind, isUnsteady || distance > Thresholds.blocks else { return nil }
            return .nodeosIsBehind(by: Int(clamping: distance))
        case .unsteady: if nodeos.condition != .well { return nil }
        case .withoutVotes, .lacksVotes: symptom.sources = ["the finalizers"]
        // The guard closes such a link at once, and `unreachable` stands beside the other fault.
        case .linkPastGate, .cannotBeResumed: return nil
        case .wrongChain, .lagging, .clockOff, .nodeosClockOff, .lastingLinkPastGate, .signerFailing: break
        }
        return symptom
    }

    private var hasOtherWorkingNodeos: Bool {
        // A standby follows the active region, whose nodeos work.
        !status.production.regionActive || others.contains { $0.nodeos?.condition == .well }
    }
}

extension Symptom {
    static func nodeosIsBehind(by blocks: Int) -> Symptom {
        Symptom(.its, "nodeos is \(counted(blocks, "block")) behind")
    }
}
