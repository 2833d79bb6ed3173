// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

extension ConfirmationPrompt {
    public static func addingToken(_ name: String, isReadOnly: Bool) -> Self {
        Self(text: "Add the token \(shown(name)), which may \(isReadOnly ? "read" : "operate") all regions?")
    }

    public static func revokingToken(_ name: String) -> Self {
        Self(text: "Revoke the token \(shown(name)) in all regions, for good?")
    }
}

extension OperationRunner {
    /// 192 random bits.
    public static func newToken() -> String { Hex.encode((0..<24).map { _ in UInt8.random(in: .min ... .max) }) }

    /// `prodha token add`.
    public func addToken(_ token: String, named name: String, isReadOnly: Bool, _ request: OperationRequest)
        -> CommandResult
    {
        performInAnyRegion(request) { attempt in
            try attempt.confirm(.addingToken(name, isReadOnly: isReadOnly))
            return try attempt.change(
                Endpoints.addToken, TokenAddRequest(name: name, hash: tokenHash(token.utf8), readOnly: isReadOnly),
                state: "the token \(printable(name)) is added, and cannot be shown again")
        }
    }

    /// `prodha token revoke`.
    /// - Parameter name: or the id that `prodha token list` shows.
    public func revokeToken(_ name: String, _ request: OperationRequest) -> CommandResult {
        performInAnyRegion(request) { attempt in
            _ = try attempt.leader()
            let list: GroupTokenList = GroupTokenList(try client.documents(Endpoints.tokens, in: attempt.view))
            let rows: [GroupTokenList.Row] = list.rows(named: name)
            guard let first = rows.first else {
                throw CommandError.usage("no peer that answers has a token \(printable(name)); see prodha token list")
            }
            let state: String = "the token \(printable(name)) is revoked"
            let valid: [String] = rows.filter { $0.token.state != .revoked }.map(\.token.hash)
            guard !valid.isEmpty else { return attempt.run.unchanged("\(state) already") }
            try attempt.confirm(.revokingToken(name))
            return try attempt.change(
                Endpoints.revokeToken, TokenRevokeRequest(name: first.token.name, hashes: valid), state: state)
        }
    }
}
