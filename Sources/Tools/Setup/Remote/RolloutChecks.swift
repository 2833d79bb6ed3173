// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Keys
import Vocabulary

/// A machine of the group, with what it has told.
struct SurveyedMachine {
    var machine: GroupPlan.Machine
    var facts: MachineFacts
    /// In milliseconds: how far its clock is ahead of this one's, at least and at most.
    var clock: ClosedRange<Int64> = 0...0

    var host: String { machine.address.host }

    /// Lets a command find the programs beside nodeos. Its user may own that folder, so they do not run as root.
    func besideNodeos(_ command: ShellCommand) -> ShellCommand {
        guard let folder = facts.nodeos?.programFolder, let user = facts.nodeos?.start.service.user else {
            return command
        }
        return "runuser -u \(user) -- bash -c \(shell("PATH=$PATH:\(folder); \(command)"))"
    }
}

/// What `prodha setup --ssh` decides from the machines' answers, before it changes any of them.
enum RolloutChecks {
    /// For the group's log and the first blocks. A snapshot's room gets a warning.
    static let leastFreeBytes: UInt64 = 256 << 20

    /// Those that need no plan.
    /// - Parameters:
    ///   - authority: the certificate of the folder's CA, if the folder exists.
    ///   - chainID: that of the group, if it runs.
    static func obstacles(of machines: [SurveyedMachine], authority: String?, chainID: String? = nil) -> [String] {
        var found: [String] = machines.flatMap { one -> [String] in
            var texts: [String?] = [one.facts.obstacle]
            if let peer = one.facts.peer, peer.authority != authority || peer.name != one.machine.name {
                texts.append(
                    "it has the files of peer \(peer.name) from another setup; run this where that prodha-setup is, or "
                        + "remove them if no group uses them")
            }
            if one.facts.freeBytes == nil {
                texts.append("the room in /var/lib/prodha cannot be measured; check that folder")
            }
            if let free = one.facts.freeBytes, free < leastFreeBytes {
                texts.append(
                    "/var/lib/prodha has only \(free >> 20) MiB free; free \(leastFreeBytes >> 20) MiB or more")
            }
            if let chain = one.facts.nodeos?.chain, chain.version == nil {
                texts.append("its nodeos is neither Leap 4 or 5 nor Spring; upgrade it")
            }
            if let chainID, let own = one.facts.nodeos?.chain?.chainID, own != chainID {
                texts.append(
                    "its nodeos follows another chain than the group; give --nodeos-config the file of the right one")
            }
            return texts.compactMap { $0.map { "\(one.host): \($0)" } }
        }
        let chains = machines.filter { $0.facts.nodeos?.chain != nil }.grouped(by: \.facts.nodeos?.chain?.chainID)
        if chains.count > 1 {
            let hosts: [String] = chains.map { enumeration($0.elements.map(\.host)) }
            found.append(
                "the nodeos on \(hosts[0]) and that on \(hosts[1]) follow different chains; give --nodeos-config")
        }
        if let late = machines.min(by: { $0.clock.upperBound < $1.clock.upperBound }),
            let early = machines.max(by: { $0.clock.lowerBound < $1.clock.lowerBound }),
            case let skew = early.clock.lowerBound - late.clock.upperBound, Double(skew) > Thresholds.clock.value
        {
            found.append(
                "the clock of \(early.host) is \(skew) ms ahead of that of \(late.host); run an NTP client on both")
        }
        if case let signing = producers(among: machines), signing.count > 1 {
            found.append(
                "the nodeos on \(enumeration(signing.map(\.host))) all produce with an accepted key; pause all but one")
        }
        return found
    }

    /// The plain nodeos that make the producer's blocks now. Such a one is restarted last, wherever the operator has listed it.
    static func producers(among machines: [SurveyedMachine]) -> [SurveyedMachine] {
        let able: [SurveyedMachine] = machines.filter { $0.facts.nodeos?.mayProduce == true }
        let accepted: [SurveyedMachine] = able.filter { $0.facts.nodeos?.isAccepted == true }
        // Outside the schedule, the chain may know none of the keys.
        return accepted.isEmpty ? Array(able.prefix(1)) : accepted
    }

    /// Whether the chain is known not to count a finalizer key. A machine whose nodeos is stopped cannot find that out by itself.
    static func isUncounted(_ key: FinalizerKey, on machines: [SurveyedMachine]) -> Bool {
        let chains: [RunningNodeos] = machines.compactMap(\.facts.nodeos?.chain)
        // A nodeos that has shown no policy proves nothing, because its call may have failed.
        let hasCurrentPolicy: Bool = chains.contains { $0.hasSavanna && $0.hasCurrentHead }
        return hasCurrentPolicy && !chains.contains { $0.countedFinalizerKeys.contains(key) }
    }

    /// Why the group is not known to be healthy, by `prodha doctor -o json`. An unknown verdict may yet become a finding.
    static func doubt(inDoctors answer: CapturedJob.Result) -> String? {
        struct Loss: Decodable { let certain: Bool }
        struct Region: Decodable { let losses: [Loss] }
        struct Report: Decodable {
            let (alarms, concerns, regions): ([String], [String], [Region])
        }
        // A login may print text of its own.
        let json: Data = Data(answer.lines.drop { !$0.hasPrefix("{") }.joined().utf8)
        guard let report = try? JSONDecoder().decode(Report.self, from: json) else { return "doctor does not answer" }
        guard answer.code == 0 else { return printable((report.alarms + report.concerns).first ?? "a check fails") }
        return report.regions.flatMap(\.losses).allSatisfy(\.certain) ? nil : "a verdict of doctor is unknown"
    }

    /// Those that the machine's new files would meet.
    static func obstacles(of one: SurveyedMachine, to configuration: Configuration, nodeos file: String?) -> [String] {
        guard one.facts.peer == nil else { return [] }
        let p2p: NodeosSettings.P2P? = configuration.nodeos.p2p
        let ofGates: [HostPort?] = [p2p?.node, p2p?.groupListen] + (p2p?.listeners ?? []).map(\.address)
        let ports: [Int] = one.machine.ports + (one.machine.isWitness ? [] : ofGates.compactMap { $0?.port })
        var found: [String] = ports.uniqued().filter(one.facts.usedPorts.contains).map {
            "another program listens on port \($0); stop it, or write the machine as HOST:PORT"
        }
        if let file, let conflicts = one.facts.nodeos?.start.commandLine?.conflicts(with: file, configuration.nodeos),
            !conflicts.isEmpty
        {
            found.append(
                NodeosStart.text(of: conflicts) + " Move it from the script or unit into config.ini, and restart nodeos"
            )
        }
        return found.map { "\(one.host): \($0)" }
    }

    /// The commands that let through what is blocked, for each machine that needs some.
    /// - Parameter needs: the address that one machine must reach on another.
    static func firewallSteps(for needs: [(from: SurveyedMachine, to: SurveyedMachine, address: HostPort)])
        -> [SetupStep]
    {
        let blocked = needs.filter { $0.from.facts.probes[$0.address.description]?.isBlocked == true }
        return blocked.grouped(by: \.to.machine).map { machine, needs in
            let rules: [ShellCommand] = needs.grouped(by: \.address.port).map { port, needs in
                // On a machine itself, its name may lead to 127.0.1.1. So the one that must admit it tells its addresses.
                let sources: [String] = needs.flatMap { need in
                    let told = need.to.facts.probes.filter { (try? HostPort(parsing: $0.key))?.host == need.from.host }
                    return told.values.first { !$0.addresses.isEmpty }?.addresses ?? [need.from.host]
                }
                let loop: ShellCommand = sources.reduce("for from in") { "\($0) \($1)" }
                return "\(loop); do sudo ufw allow proto tcp from $from to any port \(port); done"
            }
            return SetupStep(["On \(machine.address.host), open the firewall. With ufw:"], on: machine, rules)
        }
    }
}
