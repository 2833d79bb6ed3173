// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func addingRegion(_ region: RegionAddRequest) -> Self {
        let hosts: String = enumeration(region.peers.map { shown($0.address) })
        return Self(
            text: "Add the region \(shown(region.name)), with \(hosts)? Its peers can then make this group standby.")
    }

    public static func removingRegion(_ name: String) -> Self {
        Self(text: "Remove the region \(shown(name))? The others will no longer ask whether it produces.")
    }
}

extension OperationRunner {
    /// `prodha region add`.
    public func addRegion(_ region: RegionAddRequest, _ request: OperationRequest) -> CommandResult {
        performInAnyRegion(request, prefersActive: true) { attempt in
            try attempt.confirm(.addingRegion(region))
            return try attempt.change(
                Endpoints.addRegion, region, state: "the group has the region \(printable(region.name))")
        }
    }

    /// `prodha region remove`.
    public func removeRegion(_ name: String, _ request: OperationRequest) -> CommandResult {
        performInAnyRegion(request, prefersActive: true) { attempt in
            if attempt.view.regions.contains(where: { $0.name == name && $0.isActive == true }) {
                throw CommandError.refused(
                    .peerError(.configurationRefused),
                    "\(printable(name)) is the active region; switch to another one first, with prodha failover")
            }
            try attempt.confirm(.removingRegion(name))
            var result: CommandResult = try attempt.change(
                Endpoints.removeRegion, RegionRemoveRequest(name: name),
                state: "the region \(printable(name)) is removed")
            if result.kind == .done {
                result.message += ". Stop its peers, and erase the producer's key on its machines"
            }
            return result
        }
    }
}
