// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Operations
import PeerDaemon
import Setup

/// `prodha setup --ssh`.
extension SetupCommand {
    func rollOut() throws {
        var given: Rollout.Choices = Rollout.Choices(version: "prodha \(Version.current) ")
        (given.scripts, given.arguments, given.configFiles) = (nodeosScript, nodeosArguments, nodeosConfig)
        (given.restart, given.hasUnusedKey) = (restart, accept.contains(.unusedKey))
        let rollout: Rollout = try Rollout(SetupFolder(directory), given)
        var report: SetupReport = try addPeer ?? addRegion == nil ? newGroup(rollout) : changedGroup(rollout)
        guard !dryRun else {
            if output == .json { try print(report) }
            return
        }
        let isHealthy: Bool
        do { isHealthy = try rollout.run(&report) } catch {
            try print(report)
            throw error
        }
        try print(report)
        if !isHealthy { throw ExitCode.degraded }
    }

    private func newGroup(_ rollout: Rollout) throws -> SetupReport {
        let (request, folder) = (try rollout.request(for: try groupPlan(), try choices()), SetupFolder(directory))
        if let earlier = try folder.repetition(of: request, isDryRun: dryRun) {
            try confirm(rollout.plan, notes: [])
            return earlier
        }
        let setup: GroupSetup = try GroupSetup(request)
        if output != .json { for line in setup.linesOfFindings { Invocation.current.sink.writeError(line: line) } }
        guard setup.isUsable else {
            for note in setup.notes where note.finding != nil { Invocation.current.narrate("\(note)") }
            throw refusal(of: setup.notes, setup.findings, "correct the errors")
        }
        try rollout.check(setup)
        if dryRun, output != .json { try Invocation.current.print(setup.text + "\n", isJSON: false) }
        try confirm(rollout.plan, notes: setup.notes)
        if !dryRun { try folder.create(setup) }
        return setup.report(in: directory, isDryRun: dryRun)
    }

    private func changedGroup(_ rollout: Rollout) throws -> SetupReport {
        let change: FolderChange = try folderChange(after: rollout.follow)
        try rollout.check(change)
        let leaving: [String] =
            replace.map { ["\($0) leaves the group when the new peer has its vote, and is stopped."] } ?? []
        try confirm(rollout.plan + leaving, notes: try change.write(isDryRun: true).notes)
        return try change.write(isDryRun: dryRun)
    }

    /// The one question also covers the changes that need consent.
    private func confirm(_ plan: [String], notes: [SetupNote]) throws {
        for note in notes.uniqued(by: \.text) { Invocation.current.narrate("\(note)") }
        if output != .json { try Invocation.current.print(([""] + plan).printedLines, isJSON: false) }
        guard let ask, !dryRun else {
            guard yes || dryRun else { throw CommandError.notConfirmed("without a terminal, give --yes") }
            return try obtainConsent(for: notes, findings: [])
        }
        let question: ConfirmationPrompt = ConfirmationPrompt(text: "Do this?")
        guard question.isConfirmed(by: ask(question.prompt)) else { throw CommandError.notConfirmed() }
    }
}
