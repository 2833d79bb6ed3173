// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// The API layer: the documents that peers, commands and other people's scripts exchange with a peer over HTTP, as
// values. Names are spelled in JSON exactly as the reference says, and a field without a value is written as null, not
// left out. Reading is tolerant, because peers of other versions talk to each other: unknown fields are skipped,
// unknown words of a closed set are kept as they came, and a field that an older peer does not know may be missing.
// Errors have the form that nodeos gives them; every one that exists is in ErrorKind.
// It knows nothing of sockets, of Raft or of the chain: plain numbers and text in, JSON out.
// May import FoundationEssentials, for JSON alone (all of Foundation would cost a static binary 44 MB), and of our layers
// Vocabulary.

import FoundationEssentials
@_exported import Vocabulary

/// Something that goes over the HTTP API as one JSON object. A property `uptimeMS` is the member `uptime_ms`.
public protocol Document: Codable, Hashable, Sendable {}

/// A value inside a document.
public typealias DocumentPart = Codable & Hashable & Sendable

/// How properties are called in JSON.
private struct MemberName: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }

    /// Written in capitals in Swift.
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
    /// For documents and parts of them: keys sorted, on one line.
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
    /// JSON with its keys sorted, on one line.
    public func json() -> [UInt8] {
        do {
            return try Array(JSONEncoder.ofDocuments().encode(self))
        } catch {
            // No document holds a number that JSON lacks; nothing else can fail.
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

/// JSON that is not the document that was asked for.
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
        // It may quote the document.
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
