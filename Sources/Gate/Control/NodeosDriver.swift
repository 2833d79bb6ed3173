// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
@_exported import Guard
import NIOCore
import Raft

/// Connects a `NodeosDriver` to the rest of the daemon. All methods are called on the event loop.
public protocol NodeosDriverOwner: AnyObject {
    /// Reads the packed block of this height from the group's log; nil if the log lacks it.
    func loadBlock(_ number: UInt32) -> EventLoopFuture<[UInt8]?>
    /// Proposes nodeos's own block on top of the group's head, if this peer leads.
    func proposeOwn(_ block: FeedBlock)
    /// Reports the result of the event `confirm`: nodeos's head at some time after that event, or nil.
    func confirmed(_ question: UInt64, head: BlockID?)
    func statusChanged(_ status: NodeosStatus)
}

/// Executes the decisions of `NodeosControl`: calls, reads from the log and one timer. Confined to one event loop. The
/// owner may call it from a callback; such events are queued.
public final class NodeosDriver {
    /// A block that could not be read within this time counts as missing.
    static let loadTime = TimeAmount.seconds(5)

    private let eventLoop: any EventLoop
    private let client: NodeosClient
    private weak var owner: (any NodeosDriverOwner)?
    private let now: () -> Instant
    private let wallClock: () -> Int64
    private var control: NodeosControl
    private var timer: Scheduled<Void>?
    private let events = EventQueue<NodeosControl.Event>()
    private var isStopped = false

    /// `now` is the clock of the group's leases. `wallClock` returns milliseconds since 1970.
    public init(
        eventLoop: any EventLoop, client: NodeosClient, producers: GuardedProducers, owner: any NodeosDriverOwner,
        now: @escaping () -> Instant, wallClock: @escaping () -> Int64
    ) {
        self.eventLoop = eventLoop
        self.client = client
        self.owner = owner
        self.now = now
        self.wallClock = wallClock
        control = NodeosControl(producers: producers, at: now())
    }

    public var status: NodeosStatus { control.status }
    /// False as soon as a resume has been sent.
    public var isKnownPaused: Bool { control.isKnownPaused }
    public var isHealthy: Bool { control.isHealthy(at: now()) }

    public func start() { handle(.tick) }

    /// Stops all calls to nodeos and to the owner.
    public func stop() {
        isStopped = true
        timer?.cancel()
    }

    public func handle(_ event: NodeosControl.Event) {
        eventLoop.preconditionInEventLoop()
        guard !isStopped else { return }
        let isDone = events.process(event) { event in
            guard !isStopped else { return }
            for action in control.step(event, at: now()) where !isStopped { carryOut(action) }
        }
        if isDone { setTimer() }
    }

    private func carryOut(_ action: NodeosControl.Action) {
        switch action {
        case .call(let id, let request):
            client.call(request).assumeIsolated().whenComplete { [weak self] result in
                guard let self else { return }
                switch result {
                case .success(let answer): handle(.answered(id, answer, wallClock: wallClock()))
                case .failure(let error):
                    handle(.failed(id, error as? NodeosFailure ?? .noAnswer(String(describing: error))))
                }
            }
        case .load(let height): load(height)
        case .confirmed(let question, let head): owner?.confirmed(question, head: head)
        case .propose(let block): owner?.proposeOwn(block)
        case .statusChanged(let status): owner?.statusChanged(status)
        }
    }

    private func load(_ height: UInt32) {
        var isOver = false
        let end = { [weak self] (bytes: [UInt8]?) in
            guard !isOver else { return }
            isOver = true
            self?.handle(.loaded(height, bytes.flatMap { try? FeedBlock($0) }))
        }
        let timeout = eventLoop.assumeIsolated().scheduleTask(in: Self.loadTime) { end(nil) }
        owner?.loadBlock(height).hop(to: eventLoop).assumeIsolated().whenComplete { result in
            timeout.cancel()
            end(try? result.get())
        }
    }

    private func setTimer() {
        timer?.cancel()
        guard !isStopped else { return }
        let delay = max((control.nextWake - now()).inNanoseconds, 0)
        timer = eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(delay)) { [weak self] in
            self?.handle(.tick)
        }
    }
}
