// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Vocabulary

/// The type of a key's value: how it is parsed and displayed.
struct Kind<Value: Sendable>: Sendable {
    /// The type's name in the manual.
    var name: String
    /// The values that are allowed, in the words of the manual.
    var bounds: String?
    var isList = false
    /// The keys of an object, or of each object in a list.
    var members: [KnownKey] = []
    /// Returns nil if the key is to be omitted.
    var show: @Sendable (Value) -> JSONValue?
    var parse: @Sendable (_ field: Field, _ default: Value?) throws(Malformed) -> Value
    /// The parts of a value that must never appear in a log or leave the machine.
    var secrets: @Sendable (Value) -> [String] = { _ in [] }
    /// For an object, copies its reloadable keys.
    var reload: @Sendable (inout Value, _ new: Value) -> Void = { _, _ in }

    /// Returns nil for an invalid value, after reporting it.
    func read(_ field: Field, default fallback: Value? = nil) -> Value? {
        do {
            let value = try parse(field, fallback)
            field.refusePrivateKey()
            return value
        } catch {
            field.error(error.message, error.suggestion)
            return nil
        }
    }

    var optional: Kind<Value?> {
        Kind<Value?>(
            name: name, bounds: bounds, isList: isList, members: members,
            show: { $0.flatMap(show) },
            parse: { field, fallback throws(Malformed) in try parse(field, fallback ?? nil) },
            secrets: { $0.map(secrets) ?? [] },
            reload: { value, new in
                guard var changed = value, let new else { return }
                reload(&changed, new)
                value = changed
            })
    }

    /// Maps the values to another Swift type.
    func converted<Other>(
        _ name: String, to make: @escaping @Sendable (Value) -> Other,
        from restore: @escaping @Sendable (Other) -> Value
    ) -> Kind<Other> {
        Kind<Other>(
            name: name, bounds: bounds, show: { show(restore($0)) },
            parse: { field, fallback throws(Malformed) in make(try parse(field, fallback.map(restore))) })
    }
}

// MARK: - Numbers

/// The largest number that EOSIO-Taurus reads.
let largestNumber = Int(Int32.max)

extension Kind<Bool> {
    static let flag = Kind(name: "boolean", show: JSONValue.bool) { field, _ throws(Malformed) in
        let message = "found \(field.node.summary), wanted true or false"
        return switch field.node.value {
        case .bool(let flag): flag
        case .string("true"), .number("1"): try field.tolerate(message, "write true, without quotes", as: true)
        case .string("false"), .number("0"): try field.tolerate(message, "write false, without quotes", as: false)
        default: throw Malformed(message, "write true or false, without quotes")
        }
    }
}

extension Kind<Int> {
    private static func json(_ number: Int) -> JSONValue { .integer(Int64(number)) }

    static let integer = Kind(name: "integer", show: json) { field, _ throws(Malformed) in
        try field.integer()
    }

    /// In a Taurus file the default replaces a value that is out of range, unless Taurus has the same limit.
    static func integer(_ range: ClosedRange<Int>, unit: String = "integer", isLimitOfTaurus: Bool = false) -> Kind {
        Kind(name: unit, bounds: "\(range.lowerBound) to \(range.upperBound)", show: json) {
            field, fallback throws(Malformed) in
            let number = try field.integer()
            if range.contains(number) { return number }
            let message = "\(number) is not from \(range.lowerBound) to \(range.upperBound)"
            let remedy = fallback.map { "leave it out for \($0)" } ?? "write a number in this range"
            guard let fallback, field.findings.isTaurusFile, !isLimitOfTaurus else { throw Malformed(message, remedy) }
            field.warn("\(message), \(fallback) is used instead", remedy)
            return fallback
        }
    }

    static let peerID = Kind(name: "integer", bounds: "0 to \(largestNumber)", show: json) {
        field, _ throws(Malformed) in
        let id = try field.integer()
        if (0...largestNumber).contains(id) { return id }
        throw Malformed("\(id) is not from 0 to \(largestNumber)", "write a small number that no other peer has")
    }

    /// As in Taurus, a port may be written as text, and 0 selects the default.
    static let port = Kind(name: "integer, or text with one", bounds: "0 to \(Port.range.upperBound)", show: json) {
        field, fallback throws(Malformed) in
        let port = try field.integer(orText: true)
        if port == 0, let fallback { return fallback }
        if Port.range.contains(port) { return port }
        throw Malformed("\(port) is not a port, those are 1 to 65535", "leave it out to listen on the port of address")
    }
}

extension Kind<Duration> {
    static func milliseconds(_ range: ClosedRange<Int>) -> Kind {
        Kind<Int>.integer(range).converted("milliseconds", to: { .milliseconds($0) }, from: \.inMilliseconds)
    }

    static func microseconds(_ range: ClosedRange<Int>) -> Kind {
        Kind<Int>.integer(range).converted(
            "microseconds", to: { .microseconds($0) }, from: { Int($0 / .microseconds(1)) })
    }
}

extension Duration {
    var inMilliseconds: Int { Int(self / .milliseconds(1)) }
}

extension Kind<Double> {
    /// The kernel lets NTP change a clock's rate by 500 ppm, so the rates of two healthy clocks may differ by 0.001.
    static let clockDrift: Kind = Kind(name: "fraction", bounds: "from 0.001 to below 1", show: JSONValue.number) {
        field, _ throws(Malformed) in
        guard case .number(let literal) = field.node.value, let number = Double(literal), number.isFinite else {
            throw Malformed("found \(field.node.summary), wanted a number", "write it like 0.01, without quotes")
        }
        if number >= 0.001, number < 1 { return number }
        throw Malformed("\(number) is not a fraction from 0.001 to below 1", "one percent is 0.01")
    }
}

extension Kind<LoggingLevel> {
    static let loggingLevel = Kind<Int>.integer.converted("integer", to: LoggingLevel.init(number:), from: \.rawValue)
}

// MARK: - Texts

/// Why a value is invalid, and what to write instead.
public struct Malformed: Error, Hashable, Sendable, CustomStringConvertible {
    public var message: String
    public var suggestion: String
    public var description: String { "\(message); \(suggestion)" }

    init(_ message: String, _ suggestion: String) { (self.message, self.suggestion) = (message, suggestion) }
}

extension Kind {
    /// Text from which `parse` makes a value.
    static func text(
        _ name: String = "text", like example: String, bounds: String? = nil,
        show: @escaping @Sendable (Value) -> String = { "\($0)" },
        parse: @escaping @Sendable (String) throws(Malformed) -> Value
    ) -> Kind {
        Kind(
            name: name, bounds: bounds, show: { .string(show($0)) },
            parse: { field, _ throws(Malformed) in try parse(field.text(like: example)) })
    }
}

extension Kind<String> {
    static func text(_ name: String = "text", like example: String) -> Kind {
        .text(name, like: example) { text throws(Malformed) in text }
    }

    /// The path of a file that can be read.
    static func file(_ privacy: FilePrivacy = .notNeeded) -> Kind {
        Kind(name: "path", show: JSONValue.string) { field, _ throws(Malformed) in
            let file = try field.text(like: "/etc/prodha/...")
            field.findings.checkFile(file, of: field.path, privacy)
            return file
        }
    }

    /// The path of a file that is only used together with another key. Taurus treats an empty path as not given.
    static let conditionalFile = Kind(name: "path", show: JSONValue.string) { field, _ throws(Malformed) in
        field.node.value == .string("") ? "" : try field.text(like: "/etc/prodha/...pem")
    }

    /// The chain's rule for names; a 13th character, from a smaller alphabet, is allowed.
    static let account = Kind.text("account name", like: "myproducer1") { name throws(Malformed) in
        if (try? Name(name)) != nil { return name }
        throw Malformed(
            "\(name.quoted) is not an account name",
            "those have up to 12 of a-z, 1-5 and '.', and do not end in '.'")
    }

    /// The name of a region or site, which is part of paths and labels.
    static func place(_ what: String) -> Kind {
        .text(
            like: "east",
            bounds: "up to 63 letters, digits, hyphens, underscores and dots, not beginning with a hyphen or dot"
        ) { name throws(Malformed) in
            let isAllowed = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || "-_.".contains($0) }
            if isAllowed, name.utf8.count <= 63, !name.hasPrefix("."), !name.hasPrefix("-") { return name }
            throw Malformed(
                "\(name.quoted) is not a valid name for a \(what)",
                "use up to 63 letters, digits, '-', '_' and '.', beginning with a letter or digit, like \"east\"")
        }
    }

    /// A name, without a port, for the API's check against DNS rebinding.
    static let hostName = Kind.text(like: "bp1.example.com") { name throws(Malformed) in
        guard let problem = Host.problem(with: name) else { return name }
        throw Malformed("\(name.quoted): \(problem)", "write a host's name, without a port")
    }
}

extension Kind where Value: RawRepresentable<String> & CaseIterable {
    /// One of several words.
    static var choice: Kind {
        let words = Value.allCases.map(\.rawValue)
        let bounds = "one of " + words.map { "`\($0)`" }.joined(separator: ", ")
        return .text(like: words[0], bounds: bounds, show: \.rawValue) { text throws(Malformed) in
            if let value = Value(rawValue: text) { return value }
            throw Malformed("\(text.quoted) is not known here", "write one of \(words.joined(separator: ", "))")
        }
    }
}

extension Kind<HostPort> {
    static let address = text("address", like: "127.0.0.1:8988", parse: HostPort.init(parsing:))
}

extension Kind<ServiceURL> {
    static let url = text("URL", like: "http://127.0.0.1:8888", parse: ServiceURL.init(withoutPath:))
    static let urlWithPath = text("URL", like: "http://127.0.0.1:8888", parse: ServiceURL.init(parsing:))
}

// MARK: - Lists and objects

extension Kind {
    /// - Parameter isShownEmpty: an empty list differs from a missing one.
    static func list<Element>(of kind: Kind<Element>, isShownEmpty: Bool = false) -> Kind where Value == [Element] {
        Kind(
            name: "list of \(kind.name)\(kind.name.hasSuffix("s") ? "es" : "s")", isList: true, members: kind.members,
            show: { $0.isEmpty && !isShownEmpty ? .none : .array($0.compactMap(kind.show)) },
            parse: { field, _ throws(Malformed) in try field.list().compactMap { kind.read($0) } })
    }

    /// A list of objects, each of which a reload finds again by `identity`. A reload adds and removes none.
    static func objects<Element: FileObject>(by identity: @escaping @Sendable (Element) -> some Equatable & Sendable)
        -> Kind
    where Value == [Element] {
        var objects = list(of: Kind<Element>.object)
        objects.reload = { list, new in
            for index in list.indices {
                guard let same = new.first(where: { identity($0) == identity(list[index]) }) else { continue }
                for key in Element.keys { key.reload(&list[index], same) }
            }
        }
        return objects
    }

    /// A list without duplicates.
    static func set<Element: Hashable>(of kind: Kind<Element>) -> Kind where Value == [Element] {
        var set = list(of: kind, isShownEmpty: true)
        set.parse = { field, _ throws(Malformed) in
            var positions: [Element: Position] = [:]
            return try field.list().compactMap { item in
                guard let value = kind.read(item) else { return nil }
                guard let first = positions.add(item.node.position, for: value) else { return value }
                item.error("\(kind.show(value)?.plainText ?? "it") is listed twice, first at \(first)", "keep one")
                return nil
            }
        }
        return set
    }
}

extension Kind where Value: FileObject {
    static var object: Kind { object(Value.keys) }

    /// An invalid object still yields a value, so that a list keeps its indices.
    static func object(_ keys: [FileKey<Value>]) -> Kind {
        Kind(
            name: "object", members: keys.map(\.known),
            show: { .object($0.shown(keys)) },
            parse: { field, fallback in
                var value = fallback ?? Value()
                field.read(keys, into: &value)
                return value
            },
            secrets: { value in keys.flatMap { $0.secrets(value) } },
            reload: { value, new in for key in keys { key.reload(&value, new) } })
    }
}
