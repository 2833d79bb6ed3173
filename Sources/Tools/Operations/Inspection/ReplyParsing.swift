// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import HTTP
import Networking
import Vocabulary

extension StatusDocument {
    private struct Schema: Document {
        var schemaVersion: SchemaVersion
    }

    private struct Program: Document {
        struct Peer: DocumentPart {
            var version: String
        }

        var peer: Peer
    }

    /// Checks the versions first, because a status of another one may lack members that this one requires.
    init(supported json: some Collection<UInt8>) throws(PeerFailure) {
        if let schema: SchemaVersion = try? Schema(json: json).schemaVersion, schema != .current {
            throw .otherSchemaVersion(schema.number)
        }
        if let outdated: OutdatedVersion = try? OutdatedVersion(Program(json: json).peer.version) {
            throw .outdated(outdated)
        }
        do { try self.init(json: json) } catch { throw .garbage("\(error)") }
    }
}

extension PeerFailure {
    init(_ error: any Error, timeoutMS: Int64) {
        switch error as? HTTPClientError {
        case nil: self = error as? PeerFailure ?? .cannotConnect("\(error)")
        case .badURL(let text): self = .cannotBeCalled(text)
        case .notPassedOn(let text): self = .cannotConnect(text)
        case .cannotConnect(let failure):
            self =
                switch failure.kind {
                case .refused: .refused
                case .timedOut: .noAnswer(withinMS: timeoutMS)
                case .unknownHost: .cannotConnect("host name not known")
                case .other: .cannotConnect(failure.reason)
                }
        case .noAnswer, .cancelled: self = .noAnswer(withinMS: timeoutMS)
        case .closedEarly: self = .brokenOff
        case .badAnswer(let what): self = .garbage("not HTTP (\(what))")
        case .answerTooLarge(let limit): self = .garbage("over \(limit) bytes")
        }
    }

}
