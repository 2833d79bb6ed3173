// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import HTTP
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// The routes below /v1/prodha/region: what other regions read, and the changes that operators and switches request.
struct RegionAPI: APISection {
    let group: any Group
    let calls: RegionCalls
    let sync: ConfigurationSync
    let gatePort: Int?

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.region, by: { _ in answer(regionReport()) }),
            serve(Endpoints.regionHead, by: lateBlock),
            operation(Endpoints.beginSwitch) { try carryOut(.beginSwitch($0), $1) },
            operation(Endpoints.endSwitch) { try carryOut(.endSwitch($0), $1) },
        ] + RegionCall.Verb.allCases.map { verb in operation(verb.endpoint) { try carryOut(.state(verb, $0), $1) } }
    }

    private var region: RegionState { group.replica.state.region }

    private func regionReport() -> APIReply<RegionReportDocument> {
        guard var report = RegionReportDocument(of: group.replica, named: group.settings.region, at: Clock.now()) else {
            return .error(.busy, message: "the group has not begun yet")
        }
        (report.configurationDigest, report.gatePort) = (sync.digest.isEmpty ? nil : sync.digest, gatePort)
        return .document(report)
    }

    private func lateBlock(_ request: Request) throws -> Answer<OtherContent> {
        guard let id = request.query["id"].flatMap({ BlockID(hex: $0) }) else {
            throw Rejection.malformed("give id=, 64 hex digits")
        }
        guard group.replica.state.mayShare(id) else { return answer(.error(.blockNotFound)) }
        return group.committedBlock(id.blockNumber).map { found in
            guard let found, found.block.id == id else { return .error(.blockNotFound) }
            return .other(.bytes(found.bytes))
        }
    }

    // MARK: - Changes

    private func carryOut(_ call: RegionCall, _ act: OperatorAct) throws -> Answer<RegionDocument> {
        do {
            switch try calls.receive(call, act) {
            case .inEffect(let index): return answer(regionResponse(changedAt: index))
            case .proposed(let result): return answer(to: act, result)
            }
        } catch {
            throw rejection(for: error)
        }
    }

    /// Responds with the region's state once the change is applied.
    private func answer(to act: OperatorAct, _ result: EventLoopFuture<ChangeAnswer>) -> Answer<RegionDocument> {
        result.assumeIsolated().map { result in
            switch result {
            case .applied(let index, _): regionResponse(changedAt: index)
            case .refused(.doesNotFit(.changesNothing)): regionResponse(changedAt: nil)
            case .refused(let refusal): .rejected(rejection(for: refusal))
            case .leadershipLost: outcomeUnknown(act)
            }
        }.nonisolated()
    }

    /// - Parameter index: the entry that carried the request out, or nil if nothing had to change.
    private func regionResponse(changedAt index: LogIndex?) -> APIReply<RegionDocument> {
        .document(
            RegionDocument(
                changed: index != nil, epoch: region.epoch,
                state: region.activity, paused: region.isPaused, activatedEpoch: region.activatedEpoch, index: index,
                head: group.replica.state.head.map { BlockReference($0.block.id) }, switch: region.openSwitch))
    }
}

extension GroupState {
    /// How far below the head a block may be for other regions to fetch it.
    static let lateBlocks: UInt32 = 100

    /// Whether other regions may fetch the block. A superseded region's last blocks are orphaned, so it serves none.
    func mayShare(_ id: BlockID) -> Bool {
        guard region.superseded == nil, let head = head?.block.number, id.blockNumber <= head else { return false }
        return head - id.blockNumber <= Self.lateBlocks
    }
}
