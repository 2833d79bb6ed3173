// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import Networking
import NodeosAPI
import ReplicatedState

// Connects the `ReadService` on the API's loop with the parts on the node's loop.

extension ReadService {
    /// Used on any thread.
    struct Handle: Sendable {
        private let service: NIOLoopBoundBox<ReadService?>
        private let node: Node
        private let queue: WorkQueue

        init(_ node: Node, queue: WorkQueue) {
            (self.node, self.queue) = (node, queue)
            service = .makeEmptyBox(eventLoop: queue.eventLoop)
        }

        /// - Parameter loop: of the caller and of the result.
        func serve(_ request: Request, from loop: any EventLoop) -> EventLoopFuture<Response> {
            guard !queue.eventLoop.inEventLoop else { return serve(request) }
            let answer: EventLoopPromise<Response> = loop.makePromise()
            queue.eventLoop.execute { serve(request).cascade(to: answer) }
            return answer.futureResult
        }

        private func serve(_ request: Request) -> EventLoopFuture<Response> {
            let reads: ReadService = service.value ?? ReadService(node, queue: queue)
            service.value = reads
            return reads.serve(request)
        }
    }
}

extension ReadService.Node {
    /// Call this on the node's loop.
    init(_ peers: PeerRequests, attachment: NodeosAttachment?, lanes: RequestLanes) {
        let (loop, workers): (any EventLoop, Workers) = (peers.group.eventLoop, peers.group.workers)
        let http: HTTPClient = HTTPClient(eventLoop: workers.outerLoop, maxIdleConnectionsPerHost: ChainReads.most)
        let own: ReadFallback.OwnNodeos? = attachment.map {
            ($0, NodeosReader(client: $0.client.api.using(http), epoch: workers.readEpoch))
        }
        let clearance: NIOLoopBound<ReadClearance?> = NIOLoopBound(attachment?.clearance, eventLoop: loop)
        let fallback: NIOLoopBound<ReadFallback> = NIOLoopBound(ReadFallback(peers, own: own), eventLoop: loop)
        (reader, epoch) = (own?.reader, workers.readEpoch)
        permit = {
            loop.flatSubmit {
                clearance.value?.permit(for: .state) ?? loop.makeFailedFuture(ReadElsewhere.noNodeos)
            }
        }
        readElsewhere = { [outerLoop = workers.outerLoop] request, reason in
            let handler: RemoteHandler = RemoteHandler(anywhereFor: loop) { fallback.value.read($0, because: reason) }
            // The peer that has passed it on limits it, and may have this peer's own reads in that lane waiting for its answer.
            guard request.voucher == nil else { return handler.handle(request, through: nil, from: outerLoop) }
            return lanes.relay(request, to: handler, from: outerLoop)
        }
    }
}
