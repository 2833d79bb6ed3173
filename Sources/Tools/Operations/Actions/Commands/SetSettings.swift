// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

extension OperationRunner {
    /// `prodha config set`, `unset` and `edit`. Every peer that answers first checks the change against its own file.
    /// - Parameter show: gets the difference, before the question.
    public func setSettings(
        _ settings: [SettingsRequest.Setting], isDryRun: Bool = false, _ request: OperationRequest,
        show: (String) -> Void = { _ in }
    ) -> CommandResult {
        var hasShownDifference: Bool = false
        return performInAnyRegion(request) { attempt in
            _ = try attempt.leader()
            let before: GroupSettingsView = try client.groupSettings(in: attempt.view)
            let after: GroupSettingsView = try check(settings, in: attempt, missing: before.missing)
            let old: [String: JSONValue] = Dictionary(before.groupValues) { $1 }
            let changed: [SettingsRequest.Setting] = settings.filter { old[$0.key] != $0.value }
            guard !settings.isEmpty else { return attempt.run.unchanged("the settings are as before") }
            if !hasShownDifference { show(Self.difference(changed, from: before, to: after).printedLines) }
            hasShownDifference = true
            if isDryRun { return attempt.run.unchanged("the change is valid") }
            if !changed.isEmpty { try attempt.confirm(ConfirmationPrompt(text: "Apply this to all regions?")) }
            let state: String = enumeration(
                settings.map { setting in "\(setting.key) is \(setting.value?.settingText ?? "unset")" })
            var result: CommandResult = try attempt.change(
                Endpoints.setSettings, SettingsRequest(settings), state: "in the group, \(state)")
            let stale: [String] = after.rows.filter { row in
                row.setting.needsRestart && settings.contains { $0.key == row.setting.key }
            }.flatMap(\.peers).uniqued()
            result.facts = result.facts.updated(with: ["needs_restart": stale])
            if !stale.isEmpty {
                result.message +=
                    ". It takes effect on \(after.text(ofPeers: stale)) with a restart, one machine at a time: "
                    + "prodha restart peer --all"
            }
            return result
        }
    }

    /// The settings that the peers would have afterwards. Throws the first peer's refusal. A peer that has given a status
    /// must also give its verdict, because its silence is no agreement.
    private func check(_ settings: [SettingsRequest.Setting], in attempt: Attempt, missing: [String]) throws
        -> GroupSettingsView
    {
        let body: [UInt8] = RequestMetadata().body(requesting: SettingsRequest(settings))
        let replies: [(peer: PeerTarget, reply: PeerReply)] = client.ask(
            Endpoints.checkSettings, body: body, of: attempt.view.respondents)
        if let (peer, reply) = replies.first(where: { $0.reply.kind == .denied }) { throw reply.denial(by: peer.name) }
        if let refusal = replies.map(\.reply).first(where: { $0.cause == .peerError(.configurationRefused) }) {
            throw CommandError(.refused, cause: refusal.cause, refusal.text)
        }
        let documents: [SettingsDocument] = try replies.map { peer, reply in
            if let document: SettingsDocument = reply.document() { return document }
            let obstacle: CommandError = .refused(
                reply.cause, "\(peer.label) has not checked the change: \(reply.text)")
            if reply.kind == .refused { throw obstacle.followed(by: "If it runs an earlier version, upgrade it") }
            throw attempt.retry(after: obstacle)
        }
        return GroupSettingsView(documents: documents, missing: missing)
    }

    private static func difference(
        _ changed: [SettingsRequest.Setting], from before: GroupSettingsView, to after: GroupSettingsView
    ) -> [String] {
        func line(_ sign: String, _ key: String, _ view: GroupSettingsView) -> String? {
            let all: [SettingsDocument.Setting] = view.rows.map(\.setting).filter { $0.key == key }
            guard let first = all.first(where: { $0.source != .file }) ?? all.first else { return nil }
            let source: String = first.groupValue == nil ? " (\(printable(first.source.rawValue)))" : ""
            return "\(sign) \(key): \((first.groupValue ?? first.value).settingText)\(source)"
        }
        let lines: [String?] = changed.flatMap { setting -> [String?] in
            let overriding: [String] = after.rows.filter { $0.setting.key == setting.key && $0.setting.source == .file }
                .flatMap(\.peers)
            let remark: String? =
                overriding.isEmpty || setting.value == nil
                ? nil : "! the file wins on \(after.text(ofPeers: overriding)): remove \(setting.key) there"
            return [line("-", setting.key, before), line("+", setting.key, after), remark]
        }
        let warnings: [String] = after.documents.flatMap { $0.warnings ?? [] }.uniqued()
        return lines.compactMap(\.self) + warnings.map { "! \(printable($0, limit: 600))" }
    }
}
