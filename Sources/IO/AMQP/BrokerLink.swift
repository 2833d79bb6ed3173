// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CRabbitMQ
import Glibc
import NIOConcurrencyHelpers
import NIOCore

/// The mailbox through which the event loop passes calls to a `BrokerThread`, and interrupts it if it hangs.
final class BrokerLink: Sendable {
    enum Call: Sendable {
        case acknowledge(UInt64)
        case reject(UInt64)
        case publish(Publication)
        case close
    }

    struct Publication: Sendable {
        let queue: String
        let correlationID: String?
        let contentType: String
        /// Called on the publisher's thread.
        let body: @Sendable () -> [UInt8]
    }

    private struct Shared {
        var calls: [Call] = []
        var isClosing = false
        var isShut = false
        /// A duplicate of the broker's socket. librabbitmq may close its own at any time, and the number could then
        /// belong to another file. -1: none.
        var socket: Int32 = -1
        /// When the thread entered librabbitmq, where it may hang. Nil while it waits in `poll`, and after it has
        /// ended.
        var busySince: NIODeadline?
    }

    private let box = NIOLockedValueBox(Shared())
    /// An eventfd that is readable while calls are pending; -1 if the process has no file descriptor left.
    let wakeDescriptor = crabbitmq_eventfd()

    deinit {
        if wakeDescriptor >= 0 { Glibc.close(wakeDescriptor) }
    }

    // MARK: - For the event loop

    /// Returns false if `limit` calls are pending already.
    func submit(_ call: Call, limit: Int) -> Bool {
        box.withLockedValue { shared in
            guard shared.calls.count < limit else { return false }
            if shared.calls.isEmpty { eventfd_write(wakeDescriptor, 1) }
            shared.calls.append(call)
            if case .close = call { shared.isClosing = true }
            return true
        }
    }

    /// Asks the thread to close the connection properly, after the pending calls.
    func requestClose() { _ = submit(.close, limit: .max) }

    /// Closes the broker's socket, now or as soon as there is one. The thread finds the connection broken. This is the
    /// only way to end a write to a broker that does not read.
    func shut() {
        box.withLockedValue { shared in
            shared.isShut = true
            if shared.socket >= 0 { shutdown(shared.socket, Int32(SHUT_RDWR)) }
        }
    }

    func isBusy(longerThan limit: TimeAmount) -> Bool {
        box.withLockedValue(\.busySince).map { .now() - $0 > limit } ?? false
    }

    // MARK: - For the thread

    var isClosing: Bool { box.withLockedValue { $0.isClosing || $0.isShut } }

    func takeCalls() -> [Call] {
        box.withLockedValue { shared in
            var count: eventfd_t = 0
            eventfd_read(wakeDescriptor, &count)
            defer { shared.calls = [] }
            return shared.calls
        }
    }

    /// Keeps a duplicate of the broker's socket. Returns false if no file descriptor is left.
    func adopt(_ socket: Int32) -> Bool {
        box.withLockedValue { shared in
            shared.socket = fcntl(socket, F_DUPFD_CLOEXEC, 0)
            if shared.socket >= 0, shared.isShut { shutdown(shared.socket, Int32(SHUT_RDWR)) }
            return shared.socket >= 0
        }
    }

    /// Closes the duplicate and drops pending calls.
    func release() {
        box.withLockedValue { shared in
            if shared.socket >= 0 {
                shutdown(shared.socket, Int32(SHUT_RDWR))
                Glibc.close(shared.socket)
            }
            shared.socket = -1
            shared.busySince = nil
            shared.calls = []
        }
    }

    func noteBusy() { box.withLockedValue { $0.busySince = .now() } }

    func noteIdle() { box.withLockedValue { $0.busySince = nil } }
}
