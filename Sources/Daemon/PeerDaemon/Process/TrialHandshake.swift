// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOEmbedded
import NIOSSL

/// A TLS handshake in memory, between the handlers that real connections use.
enum TrialHandshake {
    /// TLS 1.2 needs two round trips, and the byte that proves the success one more.
    private static let mostRoundTrips = 8

    /// Returns the first error of either side, or nil if the server receives what the client sends.
    /// - Parameter address: what the client believes that it has dialled.
    static func failure(client: NIOSSLClientHandler, server: NIOSSLServerHandler, at address: String = "127.0.0.1") -> (
        any Error
    )? {
        let loop = EmbeddedEventLoop()
        let dialling = EmbeddedChannel(handler: client, loop: loop)
        let accepting = EmbeddedChannel(handler: server, loop: loop)
        defer {
            for channel in [dialling, accepting] { channel.close(promise: nil) }
            // Both sides wait for the other's closing alert until their timers end.
            loop.advanceTime(by: .hours(1))
        }
        do {
            let target = try SocketAddress(ipAddress: address, port: 0)
            for channel in [accepting, dialling] { channel.connect(to: target, promise: nil) }
            dialling.writeAndFlush(ByteBuffer(bytes: [1]), promise: nil)
            for _ in 0..<mostRoundTrips {
                for (sender, receiver) in [(dialling, accepting), (accepting, dialling)] {
                    loop.run()
                    try sender.throwIfErrorCaught()
                    while let bytes = try sender.readOutbound(as: ByteBuffer.self) {
                        // Not `writeInbound`: with optimization, Swift 6.3 destroys its unused result, an array, without
                        // having filled it. valgrind shows that, and the process can crash.
                        receiver.pipeline.fireChannelRead(bytes)
                        receiver.pipeline.fireChannelReadComplete()
                        try receiver.throwIfErrorCaught()
                    }
                }
                if try accepting.readInbound(as: ByteBuffer.self) != nil { return nil }
            }
            return ChannelError.connectTimeout(.zero)
        } catch {
            return error
        }
    }
}
