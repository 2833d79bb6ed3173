// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The rules of the `amqp` object.

extension ConfigurationRules {
    mutating func checkQueue() {
        guard let amqp = configuration.amqp else { return }
        // All peers may share the section, although a witness never consumes the queue.
        guard selfPeer?.isWitness != true else {
            configuration.amqp = nil
            return findings.discard(section: "amqp")
        }
        if !findings.has("nodeos.http") {
            findings.error(
                "amqp.address", "nodeos.http is not given: nobody would execute the queue's transactions",
                "give nodeos.http, like \"http://127.0.0.1:8888\"")
        }
        if amqp.ackMode != .inBlock {
            findings.warn(
                "amqp.ack_mode",
                "with \(amqp.ackMode.rawValue), transactions on their way are lost when the leader dies",
                "leave it out for in_block")
        }
        if case .only = configuration.nodeos.producers {
            findings.warn(
                "amqp.address",
                "among other producers, messages go only into this producer's blocks: they wait for its turn, about two "
                    + "minutes with 21 producers, and expire while it is outside the schedule",
                "let transactions live longer than one round, or send them to /v1/chain/send_transaction")
        }
        if !findings.has("amqp.address") { findAddress() }
        if configuration.amqp?.address != BrokerAddress() { checkQueueTLS() }
        readPassword()
    }

    private mutating func readPassword() {
        let key = "amqp.password_file"
        guard findings.checksFiles, findings.hasValid(key), let amqp = configuration.amqp, let file = amqp.passwordFile
        else { return }
        let bytes = (try? FileAccess.read(file)) ?? []
        let lines = String(validating: bytes, as: UTF8.self)?.trimmingPrefix("\u{FEFF}").split(
            whereSeparator: \.isNewline)
        guard let lines, lines.count == 1, lines[0].utf8.allSatisfy({ $0 >= 32 }) else {
            return findings.error(key, "\(file.quoted) is not one line of UTF-8", "write only the password into it")
        }
        for index in amqp.addresses.indices { configuration.amqp?.addresses[index].password = String(lines[0]) }
    }

    /// As in Taurus, the address may come from the environment, which keeps the password out of the file.
    private mutating func findAddress() {
        let variable = "EOSIO_AMQP_ADDRESS"
        guard let text = environment[variable], !text.isEmpty else {
            // A tool does not run with the peer's environment, and needs no broker.
            if findings.checksFiles {
                findings.error(
                    "amqp.address", "amqp has no address",
                    "give amqp.address, like amqp://user:password@broker.example.com:5672, or set \(variable)")
            } else {
                configuration.amqp = nil
            }
            return
        }
        do throws(Malformed) {
            configuration.amqp?.address = try BrokerAddress(parsing: text)
        } catch {
            findings.error("amqp.address", "\(variable): \(error.message)", error.suggestion)
        }
    }

    private mutating func checkQueueTLS() {
        guard let amqp = configuration.amqp, let tls = amqp.tls else { return }
        let files = [
            ("amqp.root_cert_file", tls.rootFile), ("amqp.cert_file", tls.certificateFile),
            ("amqp.key_file", tls.keyFile),
        ]
        guard amqp.address.isTLS else {
            if let (unused, _) = files.first(where: { findings.has($0.0) }) {
                findings.warn(unused, "it is not used: the address is amqp://", "write amqps:// to have TLS")
            }
            if !amqp.addresses.allSatisfy(\.endpoint.isLoopback) {
                findings.warn("amqp.address", "the password and all transactions travel in plaintext", "write amqps://")
            }
            configuration.amqp?.tls = nil
            return
        }
        if !findings.has("amqp.root_cert_file") {
            findings.error(
                "amqp.root_cert_file", "amqps needs to know who signs the broker's certificate",
                "give the file of that authority, in PEM")
        }
        for case (let key, let file?) in files where findings.hasValid(key) {
            findings.checkFile(file, of: key, key == "amqp.key_file" ? .notForAll : .notNeeded)
        }
        if (tls.certificateFile == nil) != (tls.keyFile == nil) {
            findings.error(
                tls.keyFile == nil ? "amqp.cert_file" : "amqp.key_file", "cert_file and key_file come together",
                "give both")
        }
    }
}
