// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import FoundationEssentials
import HTTP
import NIOCore
import NIOPosix
import Vocabulary

/// A version of nodeos, such as `v5.0.3`, `4.0` or `1.2.2`.
public struct NodeosVersion: Hashable, Sendable {
    private let major: Int
    private let minor: Int

    /// Nil unless it is a supported one: Leap 4 or 5, or Spring.
    public init?(_ text: String) {
        let numbers = text.trimmingPrefix("v").split(separator: ".").map { Int($0.prefix(while: \.isNumber)) }
        guard let major = numbers.first ?? nil, [1, 4, 5].contains(major) else { return nil }
        self.major = major
        minor = numbers.dropFirst().first.flatMap { $0 } ?? 0
    }

    /// Whether it has `http-category-address`, which came after Leap 4.0.
    var hasHTTPCategories: Bool { major != 4 || minor > 0 }

    var name: String { "\(major == 1 ? "Spring" : "Leap") \(major).\(minor)" }

    /// Whether this version does not start with a line that another supported version, or a later one, may accept.
    func refuses(_ entry: NodeosConfigFile.Entry) -> Bool {
        let option = entry.name
        // The table of options is that of Spring 1.2.
        if major == 1 { return NodeosOptions.isOfLeapOnly(option) || minor == 2 && !NodeosOptions.isOption(option) }
        let isFinalizerKey =
            option == "signature-provider" && NodeosSignatureProvider(entry.value)?.isFinalizer == true
        if isFinalizerKey || NodeosOptions.sinceSpring.contains(option) { return true }
        if major == 5 { return NodeosOptions.isOfLeap4Only(option) }
        return NodeosOptions.sinceLeap5.contains(option)
            || option == NodeosHTTPServer.categoryOption && !hasHTTPCategories
    }
}

/// What a running nodeos tells about itself and its chain.
public struct RunningNodeos: Hashable, Sendable {
    private static let timeout = TimeAmount.seconds(10)

    /// Nil if it is not recognized.
    var version: NodeosVersion?
    /// The producers of the active, the pending and the proposed schedule.
    var producers: Set<String>

    public static func ask(at address: String) throws(CommandError) -> RunningNodeos {
        struct Info: Decodable {
            var serverVersionString: String?
        }
        struct Schedules: Decodable {
            struct Schedule: Decodable {
                struct Producer: Decodable { var producerName: String }
                var producers: [Producer]
            }
            var active: Schedule
            var pending: Schedule?
            var proposed: Schedule?
        }
        let url: ServiceURL
        do { url = try ServiceURL(parsing: address) } catch { throw .usage("--nodeos-url: \(error)") }
        do {
            let info: Info = try call(url.appending("/v1/chain/get_info"))
            let schedules: Schedules = try call(url.appending("/v1/chain/get_producer_schedule"))
            let all = [schedules.active, schedules.pending, schedules.proposed].flatMap { $0?.producers ?? [] }
            return RunningNodeos(
                version: info.serverVersionString.flatMap(NodeosVersion.init), producers: Set(all.map(\.producerName)))
        } catch {
            let reason = error is DecodingError ? "its answer is not that of a nodeos" : plainReason(error)
            throw .unreachable(
                "cannot ask the nodeos at \(url): \(reason); it needs chain_api_plugin, or leave --nodeos-url out")
        }
    }

    static func headProducer(at address: String) throws(CommandError) -> String {
        struct Info: Decodable {
            var headBlockProducer: String
        }
        let url: ServiceURL
        do { url = try ServiceURL(parsing: address) } catch { throw .usage("\(error)") }
        do {
            return (try call(url.appending("/v1/chain/get_info")) as Info).headBlockProducer
        } catch {
            let reason = error is DecodingError ? "its answer is not that of a nodeos" : plainReason(error)
            throw .unreachable("cannot ask the nodeos at \(url): \(reason); it needs chain_api_plugin")
        }
    }

    private static func call<Answer: Decodable>(_ url: ServiceURL) throws -> Answer {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let body = try loop.flatSubmit {
            let client = HTTPClient(eventLoop: loop)
            let call = HTTPCall(
                .POST, url, headers: ["content-type": "application/json"], body: ByteBuffer(string: "{}"),
                timeout: timeout, repetition: .harmless)
            return client.send(call).assumeIsolated().always { _ in _ = client.close() }.nonisolated()
        }.flatMapThrowing { answer in
            guard answer.status == .ok else { throw PlainError("it answers \(answer.status.code)") }
            return Data(answer.body.readableBytesView)
        }.wait()
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        return try decoder.decode(Answer.self, from: body)
    }
}
