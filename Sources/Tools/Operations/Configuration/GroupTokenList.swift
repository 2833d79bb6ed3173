// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// The tokens of the group, and those in the files of all peers that answer.
public struct GroupTokenList: Sendable {
    struct Row {
        var token: TokensDocument.Token
        /// The peers whose files have it.
        var holders: [String]

        var id: String { SharedConfiguration.Item.shortID(ofToken: token.hash) }
    }

    let rows: [Row]

    init(_ answers: [(peer: PeerTarget, document: TokensDocument)]) {
        let all: [(token: TokensDocument.Token, peer: String)] = answers.flatMap { peer, document in
            document.tokens.map { ($0, peer.label) }
        }
        rows = all.grouped(by: \.token.hash).map { _, copies in
            // A peer that has not heard of a revocation yet must not hide it.
            let token: TokensDocument.Token = (copies.first { $0.token.state == .revoked } ?? copies[0]).token
            return Row(token: token, holders: copies.filter { $0.token.file != nil }.map(\.peer))
        }
    }

    /// All tokens with this name, or else the one with this id.
    func rows(named name: String) -> [Row] {
        let named: [Row] = rows.filter { $0.token.name == name && !name.isEmpty }
        return named.isEmpty ? rows.filter { $0.id == name } : named
    }
}

extension ClusterClient {
    /// Blocks like `wait(for:)`.
    public func groupTokens() throws(CommandError) -> GroupTokenList {
        GroupTokenList(try documents(Endpoints.tokens, in: clusterView()))
    }
}

extension Report<GroupTokenList> {
    public func text(_ list: GroupTokenList) -> String {
        format.text(table: table(list.rows), document: document(list.rows), tsv: tsv(list.rows))
    }

    private func table(_ rows: [GroupTokenList.Row]) -> String {
        guard !rows.isEmpty else { return "the group has no tokens; prodha token add NAME makes one\n" }
        let cells: [[String]] = rows.map { row in
            let files: String? = row.holders.isEmpty ? nil : "in the file on \(enumeration(row.holders))"
            let act: String? = row.token.act.map { act in
                "\(row.token.state == .revoked ? "revoked" : "added") by \(act.who.isEmpty ? act.from : act.who) at \(act.at)"
            }
            return [
                row.id, row.token.name, row.token.state.rawValue,
                [files, act].compactMap(\.self).joined(separator: "; "),
            ]
            .map { printable($0, limit: 600) }
        }
        return Listing(titles: ["id", "name", "access", "from"], rows: cells, width: width).lines(style).printedLines
    }

    private func document(_ rows: [GroupTokenList.Row]) -> Tree {
        let tokens: [Tree] = rows.map { row in
            [
                "id": row.id, "name": row.token.name, "access": row.token.state.rawValue, "files": row.holders,
                "who": row.token.act?.who, "at": row.token.act?.at.description,
            ]
        }
        return ["schema_version": 1, "tokens": tokens]
    }

    private func tsv(_ rows: [GroupTokenList.Row]) -> String {
        tsvTable(
            ["id", "name", "access", "files"],
            rows.map { row -> TSVRow in
                [row.id, row.token.name, row.token.state.rawValue, row.holders.joined(separator: ",")]
            })
    }
}
