// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit

// Removes secrets from the peers' answers. This must happen before any text is shortened for display, because the
// scrubber would not recognise half a secret.

extension Tree {
    /// Scrubs every string, and masks the values of keys like `password`.
    func scrubbed(_ scrubber: Scrubber) -> Tree {
        switch self {
        case .null, .bool, .integer, .number: return self
        case .string(let text): return .string(scrubber.scrubbed(text))
        case .list(let items): return .list(items.map { $0.scrubbed(scrubber) })
        case .map(let fields):
            return .map(
                fields.map { field in
                    if case .string = field.value, Scrubber.isSecret(field.key) {
                        return Field(key: field.key, value: .string(Scrubber.mark))
                    }
                    return Field(key: scrubber.scrubbed(field.key), value: field.value.scrubbed(scrubber))
                })
        }
    }
}

extension Document {
    /// One line of JSON without secrets.
    func scrubbedJSON(_ scrubber: Scrubber) -> String {
        let text = String(decoding: json(), as: UTF8.self)
        // Most documents have no secret. One with escapes must be decoded, because they could hide a secret.
        if !text.utf8.contains(UInt8(ascii: "\\")), scrubber.scrubbed(text) == text { return text }
        return Tree(encoding: self).scrubbed(scrubber).json(.oneLine)
    }

    /// Throws if the result is no longer a valid document.
    func scrubbed(_ scrubber: Scrubber) throws(MalformedDocument) -> Self { try Self(json: scrubbedJSON(scrubber)) }
}

extension LogEntryDocument {
    /// Only text that an operator typed can contain secrets.
    func scrubbed(_ scrubber: Scrubber) -> LogEntryDocument {
        guard region?.act != nil || operation != nil else { return self }
        if let clean = try? Self(json: scrubbedJSON(scrubber)) { return clean }
        var bare = self
        (bare.region, bare.operation) = (nil, nil)
        return bare
    }
}

extension PeerFailure {
    func scrubbed(_ scrubber: Scrubber) -> PeerFailure {
        switch self {
        case .refused, .noAnswer, .brokenOff, .otherSchemaVersion, .outdated, .notListed, .unlinked: self
        case .portUnreachable(let text): .portUnreachable(scrubber.scrubbed(text))
        case .cannotConnect(let text): .cannotConnect(scrubber.scrubbed(text))
        case .garbage(let what): .garbage(scrubber.scrubbed(what))
        case .httpError(let status, let name, let message):
            .httpError(
                status: status, name: name.map { scrubber.scrubbed($0) }, message: scrubber.scrubbed(message))
        case .someoneElse(let region, let id): .someoneElse(region: scrubber.scrubbed(region), id: id)
        case .cannotBeCalled(let text): .cannotBeCalled(scrubber.scrubbed(text))
        }
    }
}

extension StatusReply {
    /// An answer that scrubbing makes malformed becomes a failure.
    func scrubbed(_ scrubber: Scrubber) -> StatusReply {
        guard var answer else {
            return StatusReply(target: target, outcome: outcome.mapError { $0.scrubbed(scrubber) })
        }
        do {
            answer.status.group = answer.known
            answer.status = try answer.status.scrubbed(scrubber)
            answer.known = answer.status.group.take() ?? []
            return StatusReply(target: target, outcome: .success(answer))
        } catch {
            return StatusReply(target: target, outcome: .failure(.garbage("\(error)")))
        }
    }
}
