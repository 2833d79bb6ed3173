// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Vocabulary

// The calls that show whether a transaction would be accepted, without sending it. The codes of the errors are those of Leap's
// and Spring's `exceptions.hpp`.

/// The parts of `get_account`'s answer that decide whether the account can send a transaction.
public struct ChainAccount: Hashable, Sendable {
    struct Link: Hashable, Sendable {
        var contract: String
        /// Nil for all actions of the contract.
        var action: String?
    }

    struct Permission: Hashable, Sendable {
        /// Empty for `owner`.
        var parent: String = ""
        var links: [Link] = []
    }

    /// By name.
    var permissions: [String: Permission] = [:]
    /// Those that are linked to `eosio.any`, which each permission satisfies.
    var openActions: [Link] = []
    /// In microseconds. Nil if there is no limit.
    public var freeCPU: Int64?
    /// In bytes. Nil if there is no limit.
    public var freeNET: Int64?

    public func has(_ permission: Name) -> Bool { permissions["\(permission)"] != nil }

    /// Whether the permission is the action's lowest one, or above it. That is the one which is linked to the action, or else to
    /// its contract, or else `active`.
    public func permits(_ action: String, of contract: Name, to permission: Name) -> Bool {
        var lowest: String? = "active"
        for link in [Link(contract: "\(contract)"), Link(contract: "\(contract)", action: action)] {
            if openActions.contains(link) { lowest = nil }
            if let linked = permissions.first(where: { $0.value.links.contains(link) }) { lowest = linked.key }
        }
        guard let lowest else { return true }
        return sequence(first: lowest) { permissions[$0]?.parent }.prefix(permissions.count).contains("\(permission)")
    }
}

extension NodeosCall<ChainAccount?> {
    /// Nil if the chain has no such account.
    public static func account(_ name: Name) -> Self {
        let unknownAccount: Int64 = 3_060_002
        return Self(
            api: .chain, name: "get_account", body: #"{"account_name":"\#(name)"}"#,
            answersInErrors: [unknownAccount: nil]
        ) { try NodeosDocuments.account($0) }
    }
}

extension NodeosCall<Bool> {
    /// nodeos applies its option `api-accept-transactions` before it reads the request, which has no transaction.
    public static var acceptsTransactions: Self {
        let (invalidRequest, missingChainAPI): (Int64, Int64) = (3_200_006, 3_110_001)
        return Self(
            api: .chain, name: "send_transaction", answersInErrors: [invalidRequest: true, missingChainAPI: false]
        ) { _ in true }
    }

    /// Whether a signature of this key satisfies the permission, directly or through other accounts.
    public static func isSatisfied(_ permission: Name, of account: Name, by key: PublicKey) -> Self {
        let unsatisfiedAuthorization: Int64 = 3_090_003
        let query: String = """
            {"available_keys":["\(key)"],"transaction":{"actions":[{"account":"eosio.null","name":"nonce","data":"",\
            "authorization":[{"actor":"\(account)","permission":"\(permission)"}]}]}}
            """
        return Self(
            api: .chain, name: "get_required_keys", body: query, answersInErrors: [unsatisfiedAuthorization: false]
        ) { _ in true }
    }
}

extension NodeosDocuments {
    static func account(_ json: [UInt8]) throws(InvalidJSON) -> ChainAccount {
        var scanner: JSONScanner = JSONScanner(json)
        var account: ChainAccount = ChainAccount()
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "cpu_limit": account.freeCPU = try free(&scanner)
            case "net_limit": account.freeNET = try free(&scanner)
            case "eosio_any_linked_actions": account.openActions = try links(&scanner)
            case "permissions":
                try scanner.array { scanner, _ throws(InvalidJSON) in try addPermission(&scanner, to: &account) }
            default: try scanner.skip()
            }
        }
        try scanner.end()
        guard !account.permissions.isEmpty else { throw scanner.invalid("an account's permissions") }
        return account
    }

    /// `available` is the amount after the account's last transaction. Only `current_used` shows what has recovered since.
    private static func free(_ scanner: inout JSONScanner) throws(InvalidJSON) -> Int64? {
        var amounts: [String: Int64] = [:]
        try scanner.object { scanner, member throws(InvalidJSON) in
            guard ["max", "used", "current_used"].contains(member) else { return try scanner.skip() }
            amounts[member] = try scanner.signedInteger()
        }
        guard let limit = amounts["max"], let used = amounts["current_used"] ?? amounts["used"] else {
            throw scanner.invalid("the limit and the use of a resource")
        }
        return limit < 0 ? nil : limit - min(max(used, 0), limit)
    }

    private static func addPermission(_ scanner: inout JSONScanner, to account: inout ChainAccount) throws(InvalidJSON)
    {
        var name: String = ""
        var permission: ChainAccount.Permission = ChainAccount.Permission()
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "perm_name": name = try scanner.string()
            case "parent": permission.parent = try scanner.string()
            case "linked_actions": permission.links = try links(&scanner)
            default: try scanner.skip()
            }
        }
        account.permissions[name] = permission
    }

    private static func links(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [ChainAccount.Link] {
        var links: [ChainAccount.Link] = []
        try scanner.array { scanner, _ throws(InvalidJSON) in
            let link: [String: String] = try scanner.strings(named: "account", "action")
            links.append(ChainAccount.Link(contract: link["account"] ?? "", action: link["action"]))
        }
        return links
    }
}
