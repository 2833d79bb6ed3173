// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Vocabulary

/// The result of any form of `prodha setup`. It has no secret.
public struct SetupReport: Sendable {
    /// Files were written, or would be without `--dry-run`.
    var isChanged: Bool
    var isDryRun = false
    var directory: String
    var machines: [GroupPlan.Machine] = []
    var summary: [String] = []
    var findings: [Diagnostic] = []
    public internal(set) var notes: [SetupNote] = []
    var steps: [SetupStep] = []

    /// Without findings and notes, which the operator sees before anything is written.
    public var text: String {
        let lines = summary + steps.flatMap { [""] + $0.lines }
        return ((isDryRun && isChanged && !lines.isEmpty ? ["Nothing is written. Otherwise:"] : []) + lines)
            .printedLines
    }

    public var document: Tree {
        let machines = machines.map { machine -> Tree in
            [
                "name": machine.name, "region": machine.region, "id": machine.id, "host": machine.address.host,
                "witness": machine.isWitness, "archive": "\(directory)/\(machine.name).tar",
            ]
        }
        let notes = notes.map { note -> Tree in
            [
                "severity": note.severity.rawValue, "file": note.place.file, "line": note.place.line,
                "message": note.text,
                "accept": note.consent?.rawValue,
            ]
        }
        let steps = steps.map { step -> Tree in
            ["host": step.host, "text": step.text.joined(separator: " "), "commands": step.commands]
        }
        return [
            "schema_version": 1, "changed": isChanged, "dry_run": isDryRun, "directory": directory,
            "machines": machines,
            "findings": findings, "notes": notes, "steps": steps,
        ]
    }
}
