// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Vocabulary

/// Serves a read that the local nodeos may not, as on a leader or a witness: another follower gets it, and at last the leader. Runs on
/// the node's event loop.
final class ReadFallback {
    /// The local nodeos, for the time when this peer leads.
    typealias OwnNodeos = (attachment: NodeosAttachment, reader: NodeosReader)

    private let group: any Group
    private let calls: PeerRequests
    private let own: OwnNodeos?
    /// When the leader's nodeos may get the next read.
    private var nextAtLeader: NIODeadline = .distantPast

    init(_ calls: PeerRequests, own: OwnNodeos?) { (group, self.calls, self.own) = (calls.group, calls, own) }

    private func answer(_ response: Response) -> EventLoopFuture<Response> {
        group.eventLoop.makeSucceededFuture(response)
    }

    func read(_ request: Request, because reason: ReadElsewhere) -> EventLoopFuture<Response> {
        // A request is forwarded only once.
        guard request.voucher == nil, own != nil || group.replica.groupMembers.isWitness(group.id) else {
            return read(request, atOneOf: [], because: reason)
        }
        let (linked, leader): ([PeerID], PeerID?) = (
            group.others.filter { group.isLinked(to: $0) }, group.replica.raft.leader
        )
        let followers: [PeerID] = ChainReads.servers(
            among: linked.filter { $0 != leader }.shuffled(), group.replica.groupMembers,
            healthy: group.replica.peersWithHealthyNodeos)
        return read(request, atOneOf: (followers + linked.filter { $0 == leader })[...], because: reason)
    }

    private func read(_ request: Request, atOneOf servers: ArraySlice<PeerID>, because reason: ReadElsewhere)
        -> EventLoopFuture<Response>
    {
        guard let server: PeerID = servers.first else {
            guard ChainReads.scope(of: request.path) == .blocks else {
                return noNodeos(
                    "\(reason), and no follower's nodeos answers instead. The leader's serves only get_info and blocks, "
                        + "because its state shows transactions that are not committed")
            }
            guard group.isLeader, let own else { return noNodeos("\(reason), and no other peer answers instead") }
            return readAtLeader(request, own, until: .now() + ChainReads.waitAtLeader)
        }
        return calls.forward(request, to: server, timeout: ChainReads.peerTimeout).assumeIsolated().flatMap { [self] in
            (502...504).contains($0.status.code)
                ? read(request, atOneOf: servers.dropFirst(), because: reason) : answer($0)
        }.nonisolated()
    }

    /// One read at a time. It is repeated if a block was signed meanwhile.
    private func readAtLeader(_ request: Request, _ own: OwnNodeos, until deadline: NIODeadline) -> EventLoopFuture<
        Response
    > {
        func retry(because reason: String) -> EventLoopFuture<Response> {
            guard .now() < deadline, own.attachment.status.isReachable else {
                return noNodeos("only the leader's nodeos is left, and \(reason)")
            }
            return group.eventLoop.assumeIsolated().flatScheduleTask(deadline: .now() + ChainReads.retryAtLeader) {
                [self] in
                readAtLeader(request, own, until: deadline)
            }.futureResult
        }
        let start: NIODeadline = .now()
        guard start >= nextAtLeader else { return retry(because: "it serves other reads") }
        nextAtLeader = .distantFuture
        return own.attachment.clearance.permit(for: .blocks)
            .flatMap { [reader = own.reader] in reader.read(request, under: $0) }.hop(to: group.eventLoop)
            .assumeIsolated()
            .always { [self] _ in nextAtLeader = .now() + (.now() - start) * ChainReads.restAtLeader }
            .flatMapError { retry(because: "\($0)") }.nonisolated()
    }

    /// The error has the name that the API reference gives it.
    private func noNodeos(_ why: String) -> EventLoopFuture<Response> {
        let kind: ErrorKind = ErrorKind(
            name: ErrorKind.overloaded.name, status: ErrorKind.overloaded.status,
            what: withoutEffect("No nodeos can serve this read now") + ".")
        return answer(
            .error(kind, message: "no nodeos answers reading calls here: \(why); ask another peer, or again later"))
    }
}
