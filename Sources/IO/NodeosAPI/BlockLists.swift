// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import FoundationEssentials

/// The whitelists and blacklists by which a nodeos refuses transactions.
public struct BlockLists: Sendable {
    private struct Document: Decodable {
        var actorWhitelist: Set<String>?
        var actorBlacklist: Set<String>?
        var contractWhitelist: Set<String>?
        var contractBlacklist: Set<String>?
        /// Pairs of a contract and an action.
        var actionBlacklist: Set<[String]>?
    }

    /// nodeos writes the lists sorted, so equal lists have equal digests.
    public let digest: Checksum256
    private let lists: Document

    public init(json: [UInt8]) throws {
        let decoder: JSONDecoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        (digest, lists) = (.sha256(json), try decoder.decode(Document.self, from: Data(json)))
    }

    public func permit(_ action: String, of contract: Name, by actor: Name) -> Bool {
        /// Beside a whitelist with entries, nodeos ignores the blacklist.
        func permit(_ name: Name, white: Set<String>?, black: Set<String>?) -> Bool {
            if let white, !white.isEmpty { return white.contains("\(name)") }
            return black?.contains("\(name)") != true
        }
        return permit(actor, white: lists.actorWhitelist, black: lists.actorBlacklist)
            && permit(contract, white: lists.contractWhitelist, black: lists.contractBlacklist)
            && lists.actionBlacklist?.contains(["\(contract)", action]) != true
    }
}
