// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import Testing

@Suite struct LateCallsTests {
    private let client = HTTPClient(eventLoop: MultiThreadedEventLoopGroup.singleton.next())
    private static let answer = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok"

    private func call(_ server: OddServer, _ path: String, within timeout: TimeAmount) -> EventLoopFuture<HTTPAnswer> {
        var call = HTTPCall(.GET, server.url(path), timeout: timeout)
        call.waitsForStalledServer = true
        return client.send(call)
    }

    @Test func aStalledServerGetsFewConnectionsAndIsCalledAgainAsSoonAsItAnswers() async throws {
        let (waiting, isStalled) = (NIOLockedValueBox<[any Channel]>([]), NIOLockedValueBox(true))
        let server = try await OddServer.start { channel, _ in
            if isStalled.withLockedValue(\.self) {
                waiting.withLockedValue { $0.append(channel) }
            } else {
                channel.say(Self.answer)
            }
        }
        var late = 0
        while late < 30 {
            let error = await #expect(throws: HTTPClientError.self) {
                try await call(server, "/slow", within: .milliseconds(30)).get()
            }
            if case .noAnswer = error { late += 1 }
        }
        // Two at once, and further ones after 4 and 16 s, on a very slow machine.
        #expect((1...4).contains(waiting.withLockedValue(\.count)))
        isStalled.withLockedValue { $0 = false }
        #expect(try await call(server, "/other", within: patience).get().text == "ok")
        let held = call(server, "/slow", within: patience)
        waiting.withLockedValue(\.first)?.say(Self.answer)
        #expect(try await held.get().text == "ok")
        await server.stop()
    }

    @Test func aLostCallDoesNotBlockTheNextOne() async throws {
        let requests = Counter()
        let server = try await OddServer.start { channel, _ in if requests.next() > 1 { channel.say(Self.answer) } }
        while requests.value == 0 { _ = try? await call(server, "/", within: .milliseconds(200)).get() }
        for _ in 0..<3 { #expect(try await call(server, "/", within: patience).get().text == "ok") }
        await server.stop()
    }
}
