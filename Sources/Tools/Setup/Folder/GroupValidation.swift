// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration

/// Checks the files of a group before they are written, as `prodha validate` would: each machine's pair, and all against each other.
struct GroupValidation {

    /// Those with which a peer would not run, or would not fit the others.
    private(set) var errorsOfPeers: [Diagnostic] = []
    /// Errors and warnings, for each machine in its order.
    private(set) var findingsOfNodeos: [[Diagnostic]] = []

    /// - Parameter reportsExposure: false if the operator has accepted a producer API on the network.
    init(_ machines: [MachineArchive], reportsExposure: Bool = true) {
        let results: [LoadResult] = machines.map { MachineArchive.load($0.entries, in: $0.machine.name) }
        // A new machine's list also has the member that it replaces, which the other regions' lists have lost.
        let differences: [Diagnostic] = CrossCheck.findings(results).filter { $0.key != "regions" }
        // Most errors come from the arguments, which are the same for all machines.
        errorsOfPeers = (results.flatMap(\.diagnostics) + differences).filter { $0.severity == .error }
            .uniqued { [$0.key, $0.message] }
        var check = NodeosConfigCheck()
        check.reportsExposure = reportsExposure
        findingsOfNodeos = zip(machines, results).map { machine, result in
            guard let text = machine.nodeosText, var peer = result.configuration else { return [] }
            // These files are not in place yet, and those of an earlier setup must not be taken for them.
            peer.nodeos.signer?.secretFile = nil
            if peer.nodeos.p2p?.keyFile != nil { peer.nodeos.p2p?.keyFile = "" }
            return check.findings(
                in: Array(text.utf8), file: "\(machine.machine.name)/\(MachineArchive.nodeosFile)", beside: peer)
        }
    }

    /// Throws unless the archives may replace the former ones. An error in nodeos's options that those have, too, was accepted
    /// when the folder was made.
    static func require(_ archives: [MachineArchive], replacing former: [MachineArchive]) throws(CommandError) {
        let (old, new): (Self, Self) = (Self(former), Self(archives))
        let accepted = Set(old.errorsOfNodeos.map(\.key))
        let errors = new.errorsOfPeers + new.errorsOfNodeos.filter { !accepted.contains($0.key) }
        guard errors.isEmpty else {
            throw .refused(.files, "the files would not be valid", as: .badConfiguration, findings: errors)
        }
    }

    private var errorsOfNodeos: [Diagnostic] { findingsOfNodeos.joined().filter { $0.severity == .error } }
}
