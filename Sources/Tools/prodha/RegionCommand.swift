// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Setup
import Vocabulary

struct RegionCommand: SessionCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "region",
        abstract: "Add a standby region to a running group, or remove one.",
        discussion: """
            The peers of all regions follow without an edit or a restart. `prodha setup --add-region` makes the files \
            of a new region's machines, and prints this command. `prodha member list` shows the regions.

            Examples:
              prodha region add west=bp4.example.net,bp5.example.net,bp6.example.net
              prodha region remove west

            \(OperationOptions.exitCodes)
            """,
        subcommands: [RegionAddCommand.self, RegionRemoveCommand.self])
}

struct RegionAddCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "add", abstract: "Tell all peers of a new region.",
        discussion: "For a region that exists, it replaces the list of its peers, as after that region was built anew.")

    @Argument(
        help: ArgumentHelp(
            "Its name and its machines, as `prodha setup` takes them. Their ids are 1, 2, 3 and so on.",
            valueName: "name=host,..."))
    var machines: String

    @Option(
        help: ArgumentHelp(
            "The API of each machine, in the same order. Default: https, its host, and its port + 1000.",
            valueName: "url"))
    var api: [String] = []

    @OptionGroup var options: OperationOptions

    func execute() throws {
        let region: RegionAddRequest = try request()
        try options.conclude("region-add") { runner, request, _ in runner.addRegion(region, request) }
    }

    private func request() throws(CommandError) -> RegionAddRequest {
        let region: GroupPlan.Region = try GroupPlan([machines]).regions[0]
        guard api.isEmpty || api.count == region.machines.count else {
            throw .usage("give --api once for each of the \(region.machines.count) machines, or not at all")
        }
        return RegionAddRequest(
            name: region.name,
            peers: region.machines.enumerated().map { index, machine in
                MemberAddRequest(id: machine.id, address: "\(machine.address)", api: api.isEmpty ? nil : api[index])
            })
    }
}

struct RegionRemoveCommand: ConfigurationCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "remove", abstract: "Make all peers forget a region.",
        discussion: "The region need not answer. The others then no longer wait for it after an outage.")

    @Argument(help: ArgumentHelp("The region that goes.", valueName: "name"), completion: .regions)
    var name: String

    @OptionGroup var options: OperationOptions

    func execute() throws {
        try options.conclude("region-remove") { runner, request, _ in runner.removeRegion(name, request) }
    }
}
