// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// API declares the JSON documents of the HTTP API. It knows nothing about sockets, Raft or the chain. A member without
// a value is written as null. Decoding is tolerant because different versions talk to each other: it skips unknown
// members, preserves unknown names (see `Word`), and accepts that members are missing
// which version 0.6.0 lacks. Errors have the same form
// as those of nodeos, and `ErrorKind` lists them all.
//
// The module imports only FoundationEssentials, because all of Foundation would add 44 MB to a static binary.

import FoundationEssentials
import Vocabulary

/// A JSON object that the HTTP API sends or receives. The property `uptimeMS` becomes the member `uptime_ms`. A new
/// property must be optional, because peers of version 0.6.0 do not send it and decoding ignores default values.
public protocol Document: Codable, Hashable, Sendable {
    /// JSON with its keys sorted, on one line. A document for which the general encoder is too slow writes the same bytes.
    func json() -> [UInt8]
}

/// A value inside a document.
public typealias DocumentPart = Codable & Hashable & Sendable

/// Converts between the names of Swift properties and JSON members.
private struct MemberName: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }

    /// The words that property names spell in capitals.
    private static let initials: Set<Substring> = ["id", "ms", "us"]

    /// `uptime_ms` for `uptimeMS`, for messages; the encoder does the same.
    init(property: String) {
        var name = ""
        var isInWord = false
        for character in property {
            if character.isUppercase, isInWord { name += "_" }
            isInWord = !character.isUppercase
            name += character.lowercased()
        }
        stringValue = name
    }

    /// `uptimeMS` for `uptime_ms`.
    init(propertyOf member: String) {
        guard member.utf8.contains(UInt8(ascii: "_")) else {
            stringValue = member
            return
        }
        let words = member.split(separator: "_")
        stringValue = words.dropFirst().reduce(into: String(words.first ?? "")) { name, word in
            name += Self.initials.contains(word) ? word.uppercased() : word.prefix(1).uppercased() + word.dropFirst()
        }
    }
}

extension JSONEncoder {
    /// An encoder for documents and their parts, which writes one line with sorted keys.
    public static func ofDocuments() -> JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.keyEncodingStrategy = .convertToSnakeCase
        return encoder
    }
}

extension JSONDecoder {
    public static func ofDocuments() -> JSONDecoder {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .custom { path in MemberName(propertyOf: path.last?.stringValue ?? "") }
        return decoder
    }
}

extension Document {
    public func json() -> [UInt8] { jsonOfEncoder() }

    func jsonOfEncoder() -> [UInt8] {
        do {
            return printableJSON(try Array(JSONEncoder.ofDocuments().encode(self)))
        } catch {
            // Only an infinite number or NaN could fail, and no document holds one.
            preconditionFailure("a \(Self.self) cannot be written as JSON: \(error)")
        }
    }

    public init(json: some Sequence<UInt8>) throws(MalformedDocument) {
        do {
            self = try JSONDecoder.ofDocuments().decode(Self.self, from: Data(json))
        } catch {
            throw MalformedDocument(error)
        }
    }

    public init(json text: String) throws(MalformedDocument) { try self.init(json: text.utf8) }
}

/// The JSON does not match the expected document.
public struct MalformedDocument: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is wrong, naming the field: "raft.term is missing".
    public var what: String

    public init(what: String) { self.what = what }

    init(_ error: any Error) {
        func field(_ path: [any CodingKey]) -> String {
            let parts = path.map {
                $0.intValue.map { "[\($0)]" } ?? ".\(MemberName(property: $0.stringValue).stringValue)"
            }
            return path.isEmpty ? "the document" : String(parts.joined().trimmingPrefix("."))
        }
        switch error {
        case DecodingError.keyNotFound(let key, let context): what = "\(field(context.codingPath + [key])) is missing"
        case DecodingError.valueNotFound(_, let context): what = "\(field(context.codingPath)) is null"
        case DecodingError.typeMismatch(_, let context): what = "\(field(context.codingPath)) has the wrong type"
        case DecodingError.dataCorrupted(let context) where context.codingPath.isEmpty: what = "it is not JSON"
        case DecodingError.dataCorrupted(let context):
            what = "\(field(context.codingPath)): \(context.debugDescription)"
        default: what = "it cannot be read: \(error)"
        }
        // The message may quote untrusted input.
        what = printable(what, limit: 300)
    }

    public var description: String { what }
}

/// The version of a document's form. It grows when a field changes its meaning, not when one is added.
public struct SchemaVersion: Codable, Hashable, Sendable, ExpressibleByIntegerLiteral {
    /// What this build writes.
    public static let current = SchemaVersion(1)

    public var number: Int

    public init(_ number: Int) { self.number = number }
    public init(integerLiteral number: Int) { self.number = number }
    public init(from decoder: any Decoder) throws { number = try decoder.singleValueContainer().decode(Int.self) }

    public func encode(to encoder: any Encoder) throws { try number.encode(to: encoder) }
}

// Synthesized decoding uses this overload, so a missing version reads as 1.
extension KeyedDecodingContainer {
    public func decode(_ type: SchemaVersion.Type, forKey key: Key) throws -> SchemaVersion {
        try decodeIfPresent(Int.self, forKey: key).map { SchemaVersion($0) } ?? 1
    }
}
