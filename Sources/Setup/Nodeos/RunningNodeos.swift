// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks
import Configuration
import FoundationEssentials
import HTTP
import NIOCore
import NIOPosix
import Operations
import Vocabulary

extension NodeosVersion {
    /// Whether it has `http-category-address`, which came after Leap 4.0.
    var hasHTTPCategories: Bool { (family, major, minor) != (.leap, 4, 0) }

    /// Whether this version does not start with a line that another supported version, or a later one, may accept.
    func refuses(_ entry: NodeosConfigFile.Entry) -> Bool {
        let option = entry.name
        if family == .spring {
            // The table of options is that of Spring 1.2. Other versions may have more.
            return NodeosOptions.isOfLeapOnly(option) || (major, minor) == (1, 2) && !NodeosOptions.isOption(option)
        }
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

    /// The answer to `get_info`.
    struct Info: Decodable {
        var serverVersionString: String?
        /// EOSIO lacks it, and has the same version numbers as Spring.
        var earliestAvailableBlockNum: UInt32?

        var version: NodeosVersion? {
            earliestAvailableBlockNum == nil ? nil : serverVersionString.flatMap(NodeosVersion.init)
        }
    }

    public static func ask(at address: String) throws(CommandError) -> RunningNodeos {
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
            return RunningNodeos(version: info.version, producers: Set(all.map(\.producerName)))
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
