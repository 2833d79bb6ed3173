// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import NIOConcurrencyHelpers
import Operations
import Vocabulary

// Guards against accidental changes: a session is read-only until `enable`, and asks before each change.

extension Session {
    var isEnabled: Bool { state.withLockedValue { $0.enabled.map { $0.until > .now } ?? false } }

    /// Returns true once when the permission has expired.
    func permissionExpired() -> Bool {
        state.withLockedValue { state in
            guard let enabled = state.enabled, enabled.until <= .now else { return false }
            state.enabled = nil
            return true
        }
    }

    /// Each command prolongs the permission.
    func prolongPermission() {
        state.withLockedValue { state in
            guard let enabled = state.enabled, enabled.until > .now else { return }
            state.enabled = (enabled.minutes, .now + .seconds(60 * enabled.minutes))
        }
    }

    func confirmAndRun(_ command: any SessionCommand, _ words: [String], _ ask: Ask?) throws(CommandError) -> Int32 {
        let givenRegion = Self.value(of: "--region", in: words)
        guard let confirmation = command.confirmation(region: givenRegion ?? region ?? "") else {
            return display(isPaged: command.canBeWatched && !command.printsAsItGoes, command.runInSession)
        }
        guard isEnabled else {
            throw CommandError(.refused, cause: .readOnly, "read-only: enable first, then \(words[0]) again")
        }
        // A script is not asked; it behaves like the command line.
        guard isInteractive, let ask else { return command.runInSession() }
        if case .ofThisMachine(let question) = confirmation {
            try confirm([question], ask)
            return command.runInSession()
        }
        guard !["--config", "--peer"].contains(where: { Self.value(of: $0, in: words) != nil }) else {
            throw .usage(
                "--config and --peer cannot be used here, since the question would be about another group; connect to "
                    + "it first")
        }
        if case .switch(let request) = confirmation { return try confirmAndSwitch(request, command, ask) }
        if case .byCommand = confirmation {
            var invocation: Invocation = Invocation.current
            // The permission may expire while the question is open.
            invocation.ask = { [self] question in ask(question).flatMap { isEnabled ? $0 : nil } }
            return Invocation.$current.withValue(invocation, operation: command.runInSession)
        }
        let view = state.withLockedValue { $0.view }
        let region = try regionName(of: command.namedPeer, given: givenRegion) ?? ""
        let pinned = givenRegion == nil ? try pin(words, to: region) : command
        if let view, let target = view.region(named: region),
            let remark = view.remark(onActingOn: target, peer: command.namedPeer)
        {
            Invocation.current.sink.writeError(line: "\(remark)")
        }
        guard case .question(let question) = command.confirmation(region: region) else {
            throw .usage("\(words[0]) has no question for \(printable(region))")
        }
        try confirm([question], ask)
        return pinned.runInSession()
    }

    /// The region that the question must name: that of the named peer, of `--region`, or of the session.
    private func regionName(of peer: PeerName?, given: String?) throws(CommandError) -> String? {
        guard let peer, !peer.isNumber else { return given ?? region }
        let view = try client().clusterView(.showing)
        return try view.regionName(of: peer, given: given) ?? region
    }

    /// Adds `--region`, so that the command acts on exactly the region that the question names.
    private func pin(_ words: [String], to region: String) throws(CommandError) -> any SessionCommand {
        guard !region.isEmpty else {
            throw CommandError(
                .usage, cause: .unknownRegion, "the region is not known, since no peer has answered yet; give --region")
        }
        guard case .command(let pinned, _) = try? options.table.parse(words + ["--region", region]) else {
            throw .usage("\(words[0]) takes no region")
        }
        return pinned
    }

    /// The value of an option; the last one counts.
    static func value(of option: String, in words: [String]) -> String? {
        var value: String?
        for (index, word) in words.enumerated() {
            if word.hasPrefix(option + "=") { value = String(word.dropFirst(option.count + 1)) }
            if word == option, index + 1 < words.count { value = words[index + 1] }
        }
        return value
    }

    func confirm(_ questions: [ConfirmationPrompt], _ ask: Ask) throws(CommandError) {
        guard questions.allSatisfy({ $0.isConfirmed(by: ask($0.prompt)) }) else {
            throw .notConfirmed()
        }
        try requirePermission()
    }

    /// The permission may have expired while a question was open.
    func requirePermission() throws(CommandError) {
        guard isEnabled else {
            throw .refused(.readOnly, "read-only again, since the answer came late; enable first")
        }
    }
}
