// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// Reports the daemon's state to systemd with the protocol of sd_notify(3). Does nothing without systemd.
struct SystemdNotifier {
    /// In microseconds.
    private static let shortestInterval: Int64 = 100_000
    private static let longestInterval: Int64 = 1_000_000
    /// How long an important message may wait for a busy systemd, in microseconds.
    private static let longestWait = 500_000

    private let address: String?
    private let hasWatchdog: Bool
    /// How often the consensus loop reports to systemd: twice as often as the watchdog demands, and at least once a
    /// second. Nil without systemd.
    let interval: Duration?

    init(environment: [String: String]) {
        address = environment["NOTIFY_SOCKET"].flatMap(Self.socketAddress)
        let isForUs = environment["WATCHDOG_PID"].map { Int32($0) == getpid() } ?? true
        let limit = isForUs ? environment["WATCHDOG_USEC"].flatMap { Int64($0) } : nil
        hasWatchdog = limit != nil
        let half = (limit ?? 2 * Self.longestInterval) / 2
        interval =
            address == nil ? nil : .microseconds(min(max(half, Self.shortestInterval), Self.longestInterval))
    }

    /// Nil for the kinds of address that are not Unix sockets.
    private static func socketAddress(_ text: String) -> String? {
        switch text.first {
        case "/": text
        // The name of an abstract socket begins with a zero byte.
        case "@": "\0" + text.dropFirst()
        default: nil
        }
    }

    func ready() { send("READY=1", mayBlock: true) }
    func stopping() { send("STOPPING=1", mayBlock: true) }

    /// The consensus loop calls this every `interval`.
    /// - Parameter status: a line for `systemctl status`.
    func reportAlive(status: String) {
        send("STATUS=\(status)\(hasWatchdog ? "\nWATCHDOG=1" : "")", mayBlock: false)
    }

    private func send(_ message: String, mayBlock: Bool) {
        guard let address, address.utf8.count < MemoryLayout.size(ofValue: sockaddr_un().sun_path) else { return }
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        var wait = timeval(tv_sec: 0, tv_usec: Self.longestWait)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &wait, socklen_t(MemoryLayout<timeval>.size))
        let bytes = Array(message.utf8)
        let flags = mayBlock ? 0 : Int32(MSG_DONTWAIT)
        _ = withUnixAddress(address) { sendto(descriptor, bytes, bytes.count, flags, $0, $1) }
    }
}
