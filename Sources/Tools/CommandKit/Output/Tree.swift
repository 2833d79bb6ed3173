// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import FoundationEssentials
import Vocabulary

/// A JSON or YAML document whose members keep their order. `TreeValue.swift` shows how to build one.
public indirect enum Tree: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    case number(Double)
    case string(String)
    case list([Tree])
    case map([Field])

    public struct Field: Hashable, Sendable {
        public var key: String
        public var value: Tree

        package init(key: String, value: Tree) { (self.key, self.value) = (key, value) }
    }

    public enum JSONLayout: Sendable { case lines, oneLine }

    public func json(_ layout: JSONLayout = Invocation.current.jsonLayout) -> String { json(layout, margin: "") }
    public func yaml() -> String { (yamlBlock ?? [yamlInline]).joinedLines }

    /// The members of an object.
    package var fields: [Field] { if case .map(let fields) = self { fields } else { [] } }

    /// Appends the members of `other` to this object, replacing those with the same key.
    package func updated(with other: Tree) -> Tree {
        .map(fields.filter { field in !other.fields.contains { $0.key == field.key } } + other.fields)
    }

    /// Converts an API document, or a part of one, to its wire form, with the members in alphabetical order.
    package init(encoding part: some Encodable) {
        do {
            self.init(try JSONDecoder().decode(JSONValue.self, from: try JSONEncoder.ofDocuments().encode(part)))
        } catch {
            preconditionFailure("\(type(of: part)) cannot be written as JSON: \(error)")
        }
    }

    /// For an API document. The members lose their order.
    package var value: JSONValue {
        switch self {
        case .null: .null
        case .bool(let value): .bool(value)
        case .integer(let value): .integer(value)
        case .number(let value): .number(value)
        case .string(let value): .string(value)
        case .list(let items): .array(items.map(\.value))
        case .map(let fields): .object(Dictionary(fields.map { ($0.key, $0.value.value) }) { $1 })
        }
    }

    private init(_ value: JSONValue) {
        switch value {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .integer(let value): self = .integer(value)
        case .number(let value): self = .number(value)
        case .string(let value): self = .string(value)
        case .array(let items): self = .list(items.map { Tree($0) })
        case .object(let members):
            self = .map(members.sorted { $0.key < $1.key }.map { Field(key: $0.key, value: Tree($0.value)) })
        }
    }

    private func json(_ layout: JSONLayout, margin: String) -> String {
        let inner = margin + "  "
        func joined(_ items: [String]) -> String {
            if layout == .oneLine || items.isEmpty { return items.joined(separator: ", ") }
            return items.map { "\n" + inner + $0 }.joined(separator: ",") + "\n" + margin
        }
        return switch self {
        case .null: "null"
        case .bool(let value): String(value)
        case .integer(let value): String(value)
        case .number(let value): value.isFinite ? String(value) : "null"
        case .string(let value): quoted(value, isJSON: true)
        case .list(let values): "[\(joined(values.map { $0.json(layout, margin: inner) }))]"
        case .map(let fields):
            "{\(joined(fields.map { quoted($0.key, isJSON: true) + ": " + $0.value.json(layout, margin: inner) }))}"
        }
    }

    /// The YAML lines of a list or map. Nil for scalars and empty collections, which are written inline.
    private var yamlBlock: [String]? {
        switch self {
        case .list(let values) where !values.isEmpty:
            values.flatMap { hanging("- ", $0.yamlBlock ?? [$0.yamlInline]) }
        case .map(let fields) where !fields.isEmpty:
            fields.flatMap { field in
                let key = Tree.string(field.key).yamlInline
                guard let block = field.value.yamlBlock else { return ["\(key): \(field.value.yamlInline)"] }
                return ["\(key):"] + block.map { "  " + $0 }
            }
        default: nil
        }
    }

    /// JSON is valid YAML. Quotes are omitted only for words that no YAML reader can take for another type.
    private var yamlInline: String {
        let reserved = ["y", "n", "yes", "no", "on", "off", "true", "false", "null", "nan", "inf"]
        guard case .string(let text) = self else { return json(.oneLine) }
        guard text.first?.isLetter == true, !reserved.contains(text.lowercased()),
            text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") })
        else { return quoted(text) }
        return text
    }
}

/// Quotes a string for YAML or JSON, with escapes for all that is not printable.
package func quoted(_ value: String, isJSON: Bool = false) -> String {
    var text = "\""
    for scalar in value.unicodeScalars {
        switch scalar {
        case "\"": text += "\\\""
        case "\\": text += "\\\\"
        case "\n": text += "\\n"
        case "\r": text += "\\r"
        case "\t": text += "\\t"
        case _ where scalar.isPrintable: text.unicodeScalars.append(scalar)
        // YAML has no surrogate pairs.
        case _ where scalar.value > 0xffff && !isJSON: text += "\\U" + padded(scalar.value, 8, radix: 16)
        default: text += scalar.escapedForJSON
        }
    }
    return text + "\""
}
