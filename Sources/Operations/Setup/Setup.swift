// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import FoundationEssentials

/// The files that `prodha setup` will write, with the findings of `prodha validate`.
public struct Setup: Sendable {
    public let plan: GroupPlan
    /// Empty without `--nodeos-config`.
    private(set) var nodeos: [GroupPlan.Machine: GuardedNodeos] = [:]
    public private(set) var findings: [Diagnostic] = []
    /// False if a peer would not run with its files.
    public private(set) var isUsable = true

    /// - Parameter nodeosFiles: none, one for all machines, or one for each machine that is not a witness.
    public init(_ plan: GroupPlan, nodeosFiles: [String]) {
        self.plan = plan
        for (index, machine) in plan.guarded.enumerated() where !nodeosFiles.isEmpty {
            let file = nodeosFiles.count == 1 ? nodeosFiles[0] : nodeosFiles[index]
            do throws(CommandError) {
                guard let data = try? Data(contentsOf: URL(filePath: file)) else {
                    throw .badConfiguration("cannot read this file")
                }
                nodeos[machine] = try GuardedNodeos(
                    config: String(decoding: data, as: UTF8.self), signerPort: machine.address.port + 2000,
                    keepsFinalizers: index == 0 || nodeosFiles.count > 1)
            } catch {
                findings.append(Diagnostic(file: file, error: "\(error)"))
                isUsable = false
                return
            }
        }
        for machine in plan.machines { check(machine, nodeos[machine]) }
    }

    /// Errors in nodeos's file are reported but do not prevent the setup: they were there before.
    private mutating func check(_ machine: GroupPlan.Machine, _ nodeos: GuardedNodeos?) {
        let text = plan.configuration(of: machine, beside: nodeos)
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "\(machine.name)/group.yaml", environment: [:], purpose: .tool)
        var new = result.diagnostics.filter { $0.severity == .error }
        if !new.isEmpty { isUsable = false }
        if let nodeos, let peer = result.configuration {
            new += NodeosConfigCheck.findings(
                in: Array(nodeos.text.utf8), file: "\(machine.name)/nodeos.ini", beside: peer)
        }
        // The files of the machines are similar: report the same error once.
        let known = Set(findings.map(\.message))
        findings += new.filter { !known.contains($0.message) }
    }

    // MARK: - Output

    public var text: String {
        var lines: [String] = []
        for region in plan.regions {
            let state = region == plan.regions[0] && nodeos.isEmpty ? "active" : "standby"
            lines.append(
                "Region \(region.name), \(state): \(region.machines.count) peers, and \(region.quorum) must run")
            lines += region.machines.map { "  \($0.name).tar  for \($0.address.host)" }
        }
        let first = plan.guarded.first ?? plan.machines[0]
        lines += ["", "group.yaml for \(first.address.host):"]
        lines += plan.configuration(of: first, beside: nodeos[first]).split(
            separator: "\n", omittingEmptySubsequences: false
        )
        .dropLast().map { $0.isEmpty ? "" : "  \($0)" }
        if let own = nodeos[first] {
            lines += ["", "nodeos.ini, changed lines only:"] + own.changes.map { "  \($0)" }
        }
        return lines.joinedLines
    }

    public func nextSteps(in folder: String) -> String {
        let first = plan.guarded.first ?? plan.machines[0]
        var lines = [
            "Copy each archive to its machine, install the package there, and run as root:",
            "  tar -xkf \(first.name).tar -C \(UsualFile.folder)",
        ]
        if !nodeos.isEmpty {
            lines.append(
                "  copy \(UsualFile.folder)/nodeos.ini over nodeos's config.ini, readable for nodeos's user only, and restart nodeos"
            )
        }
        lines += ["  systemctl enable --now prodha@\(first.id)", "  prodha status"]
        if !nodeos.isEmpty {
            lines += [
                "When every nodeos of \(first.region) follows the chain and no other one produces, activate the region: write",
                "is_active_raft_cluster: true in each group.yaml, and run `systemctl reload prodha@\(first.id)`.",
            ]
        }
        lines.append("Keep \(folder) where nobody else can read it: it has the group's keys.")
        return lines.joinedLines
    }
}
