// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Vocabulary

/// The message queue that `prodha setup` writes into the files. The password gets a file of its own, so that everybody may
/// still read `group.yaml`.
public struct QueuePlan: Hashable, Sendable {
    static let (passwordFile, authorityFile) = ("broker.password", "broker-ca.pem")

    /// By region; those under nil are for all others.
    private var brokers: [String?: [String]] = [:]
    private let name: String
    private let password: String?
    private let authority: String?
    /// Those that need consent.
    public private(set) var notes: [SetupNote] = []

    /// - Parameter brokers: each like `amqps://user@host/vhost`, or that after `REGION=`.
    public init(brokers: [String], name: String, password: InputFile?, authority: InputFile?) throws(CommandError) {
        (self.name, self.password, self.authority) = (name, password?.text, authority?.text)
        guard authority?.text.contains("PRIVATE KEY") != true else {
            throw .usage("--queue-ca has a private key; give only the authority's certificate")
        }
        for text in brokers {
            let region = text.firstIndex(of: "=").flatMap { text[..<$0].contains(":") ? nil : String(text[..<$0]) }
            let url = String(text.dropFirst(region.map { $0.count + 1 } ?? 0))
            let address: BrokerAddress
            do throws(Malformed) { address = try BrokerAddress(parsing: url) } catch {
                throw .usage("--queue: \(error.message)")
            }
            guard url.lastIndex(of: "@").map({ url[..<$0].count { $0 == ":" } == 1 }) ?? true else {
                throw .usage("--queue: leave the password out of the address, and give its file with --queue-password")
            }
            guard password != nil || !url.contains("@") else {
                throw .usage("--queue names a user, so give --queue-password")
            }
            guard address.isTLS == (authority != nil) else {
                throw .usage("amqps:// and --queue-ca, the authority of the broker's certificate, come together")
            }
            self.brokers[region, default: []].append(url)
            guard !address.isTLS, !address.endpoint.isLoopback else { continue }
            let warning: String =
                "the password and all transactions travel to \(address.endpoint) in plaintext; write amqps://, and give --queue-ca"
            notes.append(SetupNote(.warning, at: SourcePlace(file: "--queue"), warning, consent: .plainQueue))
        }
    }

    /// Throws unless each region that is named exists, and each of `needed` has a broker.
    func check(regions: [String], needed: [String]) throws(CommandError) {
        if let unknown = brokers.keys.compactMap(\.self).sorted().first(where: { !regions.contains($0) }) {
            throw .usage("--queue: there is no region \(unknown)")
        }
        if let region = needed.first(where: { addresses(in: $0) == nil }) {
            throw .usage("--queue names no broker for \(region), so nobody would consume the queue after a switch")
        }
    }

    private func addresses(in region: String) -> [String]? { brokers[region] ?? brokers[nil] }

    /// The lines of the section `amqp`; nil if it is not for this machine.
    func section(of machine: GroupPlan.Machine, in folder: String) -> [String]? {
        guard !machine.isWitness, let addresses = addresses(in: machine.region)?.map({ quoted($0) }) else { return nil }
        var lines = [
            "amqp:", "  address: \(addresses.count == 1 ? addresses[0] : "[\(addresses.joined(separator: ", "))]")",
            "  queue: \(quoted(name))",
        ]
        if password != nil { lines.append("  password_file: \(folder)/\(Self.passwordFile)") }
        if authority != nil { lines.append("  root_cert_file: \(folder)/\(Self.authorityFile)") }
        return lines
    }

    func files(of machine: GroupPlan.Machine) -> [Tar.Entry] {
        guard section(of: machine, in: "") != nil else { return [] }
        return [
            password.map { Tar.Entry(name: Self.passwordFile, bytes: Array($0.utf8), access: .daemon) },
            authority.map { Tar.Entry(name: Self.authorityFile, bytes: Array($0.utf8), access: .everybody) },
        ].compactMap(\.self)
    }

    /// All that decides the files, with the password.
    var identity: [String] {
        brokers.map { "\($0 ?? "")=\($1.joined(separator: " "))" }.sorted() + [name, password ?? "", authority ?? ""]
    }
}
