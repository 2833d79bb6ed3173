// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import Configuration
import HTTP
import Keys
import NIOCore
import NIOPosix
import NodeosAPI
import Operations
import Vocabulary

extension NodeosVersion {
    /// Nil for a nodeos that cannot be guarded: EOSIO has the same version numbers as Spring.
    init?(_ info: NodeosInfo) {
        guard info.unsupported == nil, let text = info.version else { return nil }
        self.init(text)
    }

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
public struct RunningNodeos: Hashable, Sendable, Codable {
    struct Head: Hashable, Sendable, Codable {
        var number: UInt32
        var irreversible: UInt32
        var ageMS: Int64
    }

    private static let timeout = TimeAmount.seconds(10)

    /// Nil if it is not recognized.
    var versionText: String?
    var version: NodeosVersion? { versionText.flatMap(NodeosVersion.init) }
    var chainID: String?
    /// The producers of the active, the pending and the proposed schedule.
    var producers: Set<String>
    /// Those of the schedules, and the registered ones of the producers that were asked for.
    var authorities: [ChainAuthority] = []
    var hasSavanna = false
    /// Those of the active policy, and the registered ones of the producers that were asked for.
    var finalizerKeys: Set<FinalizerKey> = []
    /// Those of the active and the pending policy.
    var countedFinalizerKeys: Set<FinalizerKey> = []
    /// Read last, so all of the above is in this block or an earlier one.
    var head: Head?
    var hasCurrentHead: Bool { head.map { Double($0.ageMS) <= Thresholds.currentHead.value } ?? false }

    static func ask(at address: String, about own: [String]) throws(CommandError) -> RunningNodeos {
        let url: ServiceURL
        do { url = try ServiceURL(parsingSocketOrURL: address) } catch { throw .usage("--nodeos-url: \(error)") }
        do {
            let schedule = try send(.schedule, to: url)
            var running = RunningNodeos(producers: Set(schedule.producers.map { "\($0.name)" }))
            running.authorities = schedule.producers.compactMap { ChainAuthority($0.authority, of: $0.name) }
            for name in own.compactMap({ try? Name($0) }) {
                let registered = try sendIfServed(.registeredAuthority(of: name, contract: Name("eosio")), to: url)
                if let registered, let authority = ChainAuthority(registered, of: name) {
                    running.authorities.append(authority)
                }
                running.finalizerKeys.formUnion(
                    try sendIfServed(.finalizerKeys(of: name, contract: Name("eosio")), to: url) ?? [])
            }
            let policies: FinalizerInfo? = try sendIfServed(.finalizerInfo, to: url)
            running.hasSavanna = policies?.active.isEmpty == false
            running.countedFinalizerKeys = Set(
                policies.map { $0.active + $0.pending }?.compactMap { FinalizerKey(text: $0.publicKey) } ?? [])
            running.finalizerKeys.formUnion(running.countedFinalizerKeys)
            let info = try send(.info, to: url)
            (running.versionText, running.chainID) = (
                NodeosVersion(info) == nil ? nil : info.version, "\(info.chainID)"
            )
            running.head = Head(
                number: info.head.blockNumber, irreversible: info.irreversible.blockNumber,
                ageMS: UTCInstant.now.unixMilliseconds - info.headTime.unixMilliseconds)
            return running
        } catch {
            throw cannotAsk(url, error)
        }
    }

    func accepts(_ keys: [PublicKey], forAnyOf names: [String]) -> Bool {
        authorities.contains { names.contains($0.producer) && $0.isMet(by: keys) }
    }

    static func info(at address: String) throws(CommandError) -> NodeosInfo {
        let url: ServiceURL
        do { url = try ServiceURL(parsingSocketOrURL: address) } catch { throw .usage("\(error)") }
        return try info(at: url)
    }

    package static func info(at url: ServiceURL) throws(CommandError) -> NodeosInfo {
        do {
            return try send(.info, to: url)
        } catch {
            throw cannotAsk(url, error)
        }
    }

    private static func cannotAsk(_ url: ServiceURL, _ error: any Error) -> CommandError {
        let remedy =
            switch error as? NodeosFailure {
            case .refused(status: 404, _): "; it needs chain_api_plugin"
            // A failure of TLS comes with its own remedy.
            case .unreachable where url.scheme == .http: "; it must run, and listen there"
            default: ""
            }
        return .unreachable("cannot ask the nodeos at \(url): \(error)\(remedy)")
    }

    /// Nil if it serves no producer API there.
    static func isPaused(at url: ServiceURL) -> Bool? { try? send(.isPaused, to: url) }

    /// Whether the permission exists with that key, and may activate a finalizer key.
    static func permits(_ permission: MachineQuestion.Permission, at url: ServiceURL) throws -> Bool {
        let (account, name): (Name, Name) = (try Name(permission.account), try Name(permission.name))
        guard let found = try send(.account(account), to: url), found.has(name) else { return false }
        return try found.permits("actfinkey", of: Name("eosio"), to: name)
            && send(.isSatisfied(name, of: account, by: PublicKey(text: permission.publicKey)), to: url)
    }

    /// Nil unless nodeos has an irreversible block of that height.
    package static func irreversibleBlock(_ number: UInt32, at url: ServiceURL) -> BlockID? {
        guard let info = try? info(at: url), number <= info.irreversible.blockNumber else { return nil }
        return try? send(.blockInfo(at: number), to: url).id
    }

    /// The active and the pending policy, which are empty before Savanna.
    static func finalizerPolicy(at url: ServiceURL) throws -> PolicyReport {
        let headAgeMS: Int64 = try UTCInstant.now.unixMilliseconds - send(.info, to: url).headTime.unixMilliseconds
        do {
            let info: FinalizerInfo = try send(.finalizerInfo, to: url)
            let keys: [String] = (info.active + info.pending).compactMap {
                FinalizerKey(text: $0.publicKey)?.description
            }
            return PolicyReport(keys: keys, headAgeMS: Double(headAgeMS))
        } catch NodeosFailure.refused(status: 404, _) {
            // Leap has no such call. Any other error says nothing about the policy.
            return PolicyReport(keys: [], headAgeMS: Double(headAgeMS))
        }
    }

    /// What the state takes of its database. Nil without `db_size_api_plugin`.
    package static func usedState(_ settings: NodeosSettings) -> UInt64? {
        [settings.http, settings.producerHTTP].compactMap(\.self).lazy.compactMap { try? send(.databaseSize(), to: $0) }
            .first.map { $0.totalBytes - $0.freeBytes }
    }

    /// Returns the path of the new file.
    package static func createSnapshot(_ settings: NodeosSettings) throws(CommandError) -> String {
        guard let url = settings.producerHTTP ?? settings.http else { throw .usage("there is no nodeos.http") }
        do {
            return try send(.createSnapshot, to: url, within: nil)
        } catch {
            throw .unreachable("the nodeos at \(url) has made no snapshot: \(error)")
        }
    }

    /// Nil if the chain has no such table, or nodeos no such call. A busy nodeos proves neither.
    private static func sendIfServed<Answer>(_ call: NodeosCall<Answer>, to url: ServiceURL) throws -> Answer? {
        do {
            return try send(call, to: url)
        } catch NodeosFailure.refused(let status, _) where ![429, 503].contains(status) {
            return nil
        }
    }

    /// - Parameter limit: nil for the call's own.
    private static func send<Answer>(
        _ call: NodeosCall<Answer>, to url: ServiceURL, within limit: TimeAmount? = timeout
    )
        throws -> Answer
    {
        let http = HTTPClient(eventLoop: MultiThreadedEventLoopGroup.singleton.next(), security: .forOtherServers)
        defer { _ = http.close() }
        return try NodeosClient(url: url, http: http).send(limit.map(call.within) ?? call).wait()
    }
}

/// A key in a machine's answer, which is written as its text.
public protocol KeyInText: Codable, CustomStringConvertible {
    static func parsed(_ text: String) -> Self?
}

extension KeyInText {
    public init(from decoder: any Decoder) throws {
        guard let key = Self.parsed(try String(from: decoder)) else { throw PlainError("this is no key") }
        self = key
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension PublicKey: KeyInText {
    public static func parsed(_ text: String) -> Self? { try? Self(text: text) }
}

extension FinalizerKey: KeyInText {
    public static func parsed(_ text: String) -> Self? { Self(text: text) }
}

extension ChainAuthority {
    fileprivate init?(_ authority: SigningAuthority?, of producer: Name) {
        guard let authority else { return nil }
        let weights = authority.keys.compactMap { key in (try? PublicKey(text: key.text)).map { ($0, Int(key.weight)) }
        }
        self.init(producer: "\(producer)", threshold: Int(authority.threshold), weights: Dictionary(weights) { $1 })
    }
}
