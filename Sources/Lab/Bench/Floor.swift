// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Glibc
import NIOPosix

/// What the disk and the network allow. A durable commit of a group needs at least one round trip, and one sync while the
/// other members sync at the same time.
struct Floor {
    private static let fileBytes = 8 << 20

    /// From one sample to the next, as for the commits: a disk and a processor that were idle answer later.
    private let pace: Duration
    private var sync: [Duration] = []
    private var syncAtOnce: [Duration] = []
    private var roundTrip: [Duration] = []

    init(pace: Duration) { self.pace = pace }

    /// Adds so many samples of each.
    mutating func measure(in directory: String, bytes: Int, members: Int, samples: Int) throws {
        sync += try syncs(directory, bytes, writers: 1, samples)
        syncAtOnce += try syncs(directory, bytes, writers: members, samples)
        roundTrip += try roundTrips(bytes, samples)
    }

    func document(bytes: Int) -> BenchDocument.Floor {
        let (atOnce, trip) = (BenchDocument.Latency(syncAtOnce), BenchDocument.Latency(roundTrip))
        return BenchDocument.Floor(
            bytes: bytes, syncUS: BenchDocument.Latency(sync), syncAtOnceUS: atOnce, roundTripUS: trip,
            commitUS: (atOnce.p50 + trip.p50).rounded(to: 1))
    }

    private func timed(_ samples: Int, _ body: () throws -> Void) rethrows -> [Duration] {
        let clock = ContinuousClock()
        let start = clock.now
        return try (0..<samples).map { sample in
            let rest = start + pace * (sample + 1) - clock.now
            if rest > .zero { usleep(UInt32(rest / .microseconds(1))) }
            return try clock.measure(body)
        }
    }

    /// Each writer appends to a file of its own that has its full size already, so that the file system has no space to
    /// find and no size to change.
    private func syncs(_ directory: String, _ bytes: Int, writers: Int, _ samples: Int) throws -> [Duration] {
        let files = try (0..<writers).map { writer in
            let path = "\(directory)/floor-\(writer)"
            let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
            let zeros = [UInt8](repeating: 0, count: Self.fileBytes)
            guard file >= 0, pwrite(file, zeros, zeros.count, 0) == zeros.count, fsync(file) == 0 else {
                throw BenchFailure(
                    "cannot write \(path): \(String(cString: strerror(errno))); give another --directory")
            }
            return file
        }
        defer { for file in files { close(file) } }
        let threads = NIOThreadPool(numberOfThreads: writers)
        threads.start()
        defer { try? threads.syncShutdownGracefully() }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let writing = files.map { file in
            threads.runIfActive(eventLoop: loop) {
                let data = [UInt8](repeating: 1, count: bytes)
                var offset = 0
                return try timed(samples) {
                    if offset + bytes > Self.fileBytes { offset = 0 }
                    guard pwrite(file, data, bytes, off_t(offset)) == bytes, fdatasync(file) == 0 else {
                        throw BenchFailure("cannot write in \(directory): \(String(cString: strerror(errno)))")
                    }
                    offset += bytes
                }
            }
        }
        // All must have ended before the files are closed.
        return try writing.map { thread in Result { try thread.wait() } }.flatMap { try $0.get() }
    }

    /// A block's bytes to another thread's socket and one byte back, over loopback.
    private func roundTrips(_ bytes: Int, _ samples: Int) throws -> [Duration] {
        let port = try Ports.free()
        let listener = try Listener(port: port)
        let near = try Socket(port: port, deadline: .now + .seconds(5))
        let far = accept(listener.descriptor, nil, nil)
        defer { close(far) }
        let echo = NIOThreadPool(numberOfThreads: 1)
        echo.start()
        echo.submit { _ in
            var block = [UInt8](repeating: 0, count: bytes)
            while recv(far, &block, bytes, Int32(MSG_WAITALL)) == bytes, send(far, block, 1, Int32(MSG_NOSIGNAL)) == 1 {
            }
        }
        defer {
            shutdown(near.descriptor, Int32(SHUT_RDWR))
            try? echo.syncShutdownGracefully()
        }
        let block = [UInt8](repeating: 1, count: bytes)
        var byte: UInt8 = 0
        return try timed(samples) {
            var waiting = pollfd(fd: near.descriptor, events: Int16(POLLIN), revents: 0)
            try near.send(block, deadline: .now + .seconds(5))
            guard poll(&waiting, 1, 1000) == 1, recv(near.descriptor, &byte, 1, 0) == 1
            else { throw BenchFailure("a block over loopback was not answered") }
        }
    }
}
