// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc
import NIOCore
import NIOPosix
import POSIX

/// Measures the lower bound of commit latency. A durable commit needs at least one round trip, and one sync while the
/// other members sync at the same time.
struct Floor {
    private static let fileBytes = 8 << 20

    let directory: String
    let bytes: Int
    /// The number of samples of each kind that one round adds.
    let samples: Int
    /// The time between two samples, as for the commits: a disk and a processor respond more slowly after being idle.
    let pace: Duration
    var sync: [Duration] = []
    var syncAtOnce: [Duration] = []
    var roundTrip: [Duration] = []

    mutating func measure(members: Int) throws {
        sync += try syncs(writers: 1)
        syncAtOnce += try syncs(writers: members)
        roundTrip += try roundTrips()
    }

    var result: BenchDocument.Floor {
        let atOnce = BenchDocument.Latency(syncAtOnce)
        let trip = BenchDocument.Latency(roundTrip)
        return BenchDocument.Floor(
            bytes: bytes, syncUS: .init(sync), syncAtOnceUS: atOnce, roundTripUS: trip,
            commitUS: (atOnce.p50 + trip.p50).toTenths)
    }

    private func timed(_ body: () throws -> Void) rethrows -> [Duration] {
        let clock = ContinuousClock()
        let start = clock.now
        return try (0..<samples).map { sample in
            let rest = start + pace * (sample + 1) - clock.now
            if rest > .zero { usleep(UInt32(rest / .microseconds(1))) }
            return try clock.measure(body)
        }
    }

    /// Each writer has its own preallocated file, so that a sync neither allocates space nor changes the file size.
    private func syncs(writers: Int) throws -> [Duration] {
        let files = try (0..<writers).map { writer in
            let path = "\(directory)/floor-\(writer)"
            let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
            let zeros = [UInt8](repeating: 0, count: Self.fileBytes)
            guard file >= 0, pwrite(file, zeros, zeros.count, 0) == zeros.count, fsync(file) == 0 else {
                throw LabError("cannot write \(path): \(errorText()); give another --directory")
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
                return try timed {
                    if offset + bytes > Self.fileBytes { offset = 0 }
                    guard pwrite(file, data, bytes, off_t(offset)) == bytes, fdatasync(file) == 0 else {
                        throw LabError("cannot write in \(directory): \(errorText())")
                    }
                    offset += bytes
                }
            }
        }
        // All writers must finish before the files are closed.
        return try writing.map { thread in Result { try thread.wait() } }.flatMap { try $0.get() }
    }

    /// Sends a block to another thread over loopback, and waits for one byte in response.
    private func roundTrips() throws -> [Duration] {
        let port = try Ports.free()
        let listener = try Listener(port: port)
        let near = try Socket(port: port, deadline: .now + .seconds(5))
        let far = accept(listener.descriptor, nil, nil)
        // The echo thread ends when `near` is closed.
        NIOThreadPool.singleton.submit { _ in
            defer { close(far) }
            var block = [UInt8](repeating: 0, count: bytes)
            while recv(far, &block, bytes, Int32(MSG_WAITALL)) == bytes { send(far, block, 1, Int32(MSG_NOSIGNAL)) }
        }
        let block = [UInt8](repeating: 1, count: bytes)
        return try timed {
            try near.send(block, deadline: .now + .seconds(5))
            if try near.receive(deadline: .now + .seconds(1)).isEmpty { throw SocketError.closed }
        }
    }
}
