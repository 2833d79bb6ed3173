// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import Checks
import CommandKit
import Configuration
import Console
import Operations
import Setup
import Vocabulary

struct MemberCommand: SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "member",
        abstract: "Show, add, remove, replace or change the peers of a group.",
        discussion: """
            The members change while the group produces, one at a time. With the first change they become part of the \
            replicated log. The peers of all regions follow a change by themselves, so no file needs an edit. Each \
            command can safely be repeated. A change needs --force if the group would no longer survive the loss of any one \
            machine, or if its files would be invalid.

            Examples:
              prodha member list
              prodha member add 4 10.0.0.4 --site rome
              prodha member remove 1 --reason "bp1 is sold"
              prodha member replace 2 5 10.0.0.5
              prodha member set 3 --site oslo --witness
              prodha member set 3 --address 10.0.1.3

            \(exitCodes)
            """,
        subcommands: [
            MemberListCommand.self, MemberAddCommand.self, MemberRemoveCommand.self, MemberReplaceCommand.self,
            MemberSetCommand.self,
        ],
        defaultSubcommand: MemberListCommand.self)

    static let exitCodes = OutcomeKind.help(
        [.done, .refused, .unknown, .usage, .unreachable, .denied, .badConfiguration, .interrupted],
        own: [
            .failed:
                "`replace` has added the new peer and not removed the old one, or the command failed and nothing changed"
        ])
}

struct MemberListCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Show the members of each region's group.",
        discussion: "Shows the leader's list or, without a leader, that of the most up-to-date peer.")

    @OptionGroup var target: TargetOptions

    @Option(help: ArgumentHelp("Show only this region.", valueName: "region"), completion: .regions)
    var region: String?

    func execute() throws {
        let report = target.report(of: RegionMembers.self)
        let view = try target.client().clusterView()
        let groups = try view.regions(named: region).map { RegionMembers($0) }
        try target.print(report.text(groups))
        if view.isDenied { throw ExitCode.denied }
        if groups.contains(where: { $0.members == nil }) { throw ExitCode.unreachable }
    }
}

/// The arguments that describe a new peer.
struct NewMemberOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The new peer's id, higher than that of any peer the group ever had.", valueName: "id"))
    var id: Int

    @Argument(
        help: ArgumentHelp(
            "Where the other peers connect: a host, with a port unless it is 8988.", valueName: "address"))
    var address: String

    @Option(
        help: ArgumentHelp(
            "The new peer's API. Default: the host of its address, and the port + 1000.", valueName: "host:port"))
    var api: String?

    @Option(help: ArgumentHelp("The new peer's site.", valueName: "site"), completion: .sites)
    var site: String?

    @Option(help: ArgumentHelp("The name in the new peer's certificate. Default: REGION-ID.", valueName: "name"))
    var certificateName: String?

    @Flag(help: "Add a witness, which votes and stores blocks and has no nodeos.")
    var witness = false

    @Option(
        help: ArgumentHelp(
            "How long to wait for the peer to become a voter, up to 300s. It can still become one later.",
            valueName: "time"))
    var wait: Timeout = Timeout(.milliseconds(OperationRunner.joiningMS))

    @Flag(help: "Continue even if the group gets weaker or its files invalid.")
    var force = false

    func validate() throws { _ = try request }

    var request: MemberAddRequest {
        get throws {
            guard (0...Int(Int32.max)).contains(id) else { throw ValidationError("the id is not 0 to 2147483647") }
            do throws(CommandError) {
                var request: MemberAddRequest = MemberAddRequest(
                    id: id, address: try GroupPlan.address(address).description, api: api, site: site,
                    witness: witness ? true : nil)
                request.certificateName = certificateName
                return request
            } catch {
                throw ValidationError("\(error)")
            }
        }
    }

    /// The text to print once the peer has been added. It cannot start before that.
    func instructions(_ lines: MemberLines, file: String?) -> String {
        """
        Peer \(id) belongs to the group now, and has no vote yet. Start it without any data.
        An archive from prodha setup --add-peer needs no edit. Only a file that you write by hand needs these lines:

        \(lines.text(for: file))
        In such a file, these keys must be as in the files of the other peers: \(CrossCheck.keysInCommon.joined(separator: ", ")).

        """
    }
}

struct MemberAddCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Add a peer to the group.",
        discussion: """
            Prints the lines for the new peer's configuration file and waits until the peer has its vote. The peer \
            gets the log first, and its vote once it has caught up, whether or not the command still waits.
            """)

    @OptionGroup var new: NewMemberOptions
    @OptionGroup var options: OperationOptions

    func question(region: String) -> ConfirmationPrompt? { try? .adding(new.request, to: region, replacing: nil) }
    var canBeWatched: Bool { false }

    func execute() throws {
        let member: MemberAddRequest = try new.request
        try options.conclude("member-add", skipsChecks: new.force) { runner, request, show in
            runner.add(member, request, waitMS: Int64(new.wait.milliseconds)) {
                show(new.instructions($0, file: try? target.source().file))
            }
        }
    }
}

struct MemberRemoveCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a peer from the group permanently.",
        discussion: """
            If the peer leads, another one takes over first, after its producer's turn as with `transfer`. Its process \
            ends and does not start on its data again. Refused if the remaining peers that answer are not a quorum.
            """)

    @Argument(help: ArgumentHelp("The peer: 2, west/2, west-2 or an address.", valueName: "peer"), completion: .peers)
    var peer: PeerName

    @Flag(help: "Remove it even if the group gets weaker. Without a reachable quorum, production stops.")
    var force = false

    @Flag(help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: OperationOptions

    var namedPeer: PeerName? { peer }
    func question(region: String) -> ConfirmationPrompt? { .removing(peer, from: region, isForced: force) }

    func execute() throws {
        if force, options.isUnconfirmed {
            throw CommandError.notConfirmed("--force can stop the region: without a terminal it needs --yes")
        }
        try options.conclude("member-remove", isNow: now) { runner, request, _ in
            runner.remove(peer, isForced: force, request)
        }
    }
}

struct MemberReplaceCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Add a peer, and remove another one once the new one has its vote.",
        discussion: """
            Runs `add` and then `remove`. If the new peer has no vote in time, nothing is removed; repeat the command \
            to continue.
            """)

    @Argument(
        help: ArgumentHelp("The peer to be removed: 2, west/2, west-2 or an address.", valueName: "peer"),
        completion: .peers)
    var old: PeerName

    @OptionGroup var new: NewMemberOptions

    @Flag(help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: OperationOptions

    var namedPeer: PeerName? { old }
    func question(region: String) -> ConfirmationPrompt? { try? .adding(new.request, to: region, replacing: old) }
    var canBeWatched: Bool { false }

    func execute() throws {
        let member: MemberAddRequest = try new.request
        try options.conclude("member-replace", isNow: now, skipsChecks: new.force) { runner, request, show in
            runner.replace(old, with: member, request, waitMS: Int64(new.wait.milliseconds)) {
                show(new.instructions($0, file: try? target.source().file))
            }
        }
    }
}

struct MemberSetCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change a peer's address or site, or whether it is a witness.",
        discussion: "The peer keeps its id, its data and its vote. A leader hands over before it becomes a witness.")

    @Argument(help: ArgumentHelp("The peer: 2, west/2, west-2 or an address.", valueName: "peer"), completion: .peers)
    var peer: PeerName

    @Option(help: ArgumentHelp("The peer's site; '' for none.", valueName: "site"), completion: .sites)
    var site: String?

    @Option(help: ArgumentHelp("The peer's new host. Its port stays, unless you give one.", valueName: "address"))
    var address: String?

    @Option(
        help: ArgumentHelp("With --address: its API. Default: the new host, and the same port.", valueName: "host:port")
    )
    var api: String?

    @Flag(help: "The peer only votes and stores blocks from now on.")
    var witness = false

    @Flag(help: "The peer may produce from now on.")
    var noWitness = false

    @Flag(help: "Continue even if the group gets weaker or its files invalid.")
    var force = false

    @Flag(help: "Do not wait for the end of the producer's turn.")
    var now = false

    @OptionGroup var options: OperationOptions

    func validate() throws {
        if witness, noWitness { throw ValidationError("--witness and --no-witness exclude each other") }
        if api != nil, address == nil { throw ValidationError("--api needs --address") }
        if address == nil, site == nil, !witness, !noWitness {
            throw ValidationError("give --address, --site, --witness or --no-witness")
        }
    }

    var namedPeer: PeerName? { peer }
    func question(region: String) -> ConfirmationPrompt? { .changing(peer, of: region) }

    func execute() throws {
        try options.conclude("member-set", isNow: now, skipsChecks: force) { runner, request, _ in
            runner.setMember(
                peer, site: site, isWitness: witness || noWitness ? witness : nil, address: address, api: api, request)
        }
    }
}
