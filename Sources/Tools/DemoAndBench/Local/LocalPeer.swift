// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import FoundationEssentials

/// A member of a group on this machine, with its ports.
struct LocalPeer: Hashable, Sendable {
    let id: Int
    let linkPort: Int
    let apiPort: Int

    init(id: Int) throws {
        self.id = id
        linkPort = try Ports.free()
        apiPort = try Ports.free()
    }

    func connect() throws -> Socket { try Socket(port: apiPort, deadline: .now + .seconds(1)) }

    /// The peer's entry in the list `peers` of a configuration.
    var entry: [String: JSONValue] {
        ["id": .integer(Int64(id)), "address": .loopback(linkPort), "api": .loopback(apiPort)]
    }
}

extension JSONValue {
    static func loopback(_ port: Int) -> JSONValue { .string("127.0.0.1:\(port)") }

    /// Nil if the bytes are not JSON.
    static func parse(_ bytes: some Sequence<UInt8>) -> JSONValue? {
        try? JSONDecoder().decode(JSONValue.self, from: Data(bytes))
    }

    subscript(member: String) -> JSONValue? { if case .object(let members) = self { members[member] } else { nil } }
    var text: String? { if case .string(let text) = self { text } else { nil } }

    func write(to path: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try writeFile(String(decoding: try encoder.encode(self), as: UTF8.self) + "\n", to: path)
    }
}
