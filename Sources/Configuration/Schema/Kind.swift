// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys

/// A kind of value: how it is read from the file, and shown again.
struct Kind<Value: Sendable>: Sendable {
    /// For the manual.
    var name: String
    var isList = false
    /// The keys of an object, or of each object in a list.
    var members: [KnownKey] = []
    /// Nil for a wrong value, which is reported. `usual` is the default.
    var read: @Sendable (_ field: Field, _ usual: Value?) -> Value?
    /// Nil: left out.
    var show: @Sendable (Value) -> ShownValue?
    /// What must never appear in a log or leave the machine.
    var secrets: @Sendable (Value) -> [String] = { _ in [] }
    /// What SIGHUP changes inside an object.
    var reload: @Sendable (inout Value, _ new: Value) -> Void = { _, _ in }

    var optional: Kind<Value?> {
        Kind<Value?>(
            name: name, isList: isList, members: members,
            read: { field, usual in read(field, usual ?? nil).map { .some($0) } },
            show: { $0.flatMap(show) },
            secrets: { $0.map(secrets) ?? [] },
            reload: { value, new in
                guard var changed = value, let new else { return }
                reload(&changed, new)
                value = changed
            })
    }

    /// Another type for the same values in the file.
    func converted<Other>(
        _ name: String, to make: @escaping @Sendable (Value) -> Other,
        from restore: @escaping @Sendable (Other) -> Value
    ) -> Kind<Other> {
        Kind<Other>(
            name: name, read: { field, usual in read(field, usual.map(restore)).map(make) }, show: { show(restore($0)) }
        )
    }
}

// MARK: - Numbers

/// The largest number that EOSIO-Taurus reads.
let largestNumber = Int(Int32.max)

extension Kind<Bool> {
    static var flag: Kind { Kind(name: "boolean", read: { field, _ in field.flag() }, show: { .flag($0) }) }
}

extension Kind<Int> {
    static var integer: Kind { Kind(name: "integer", read: { field, _ in field.integer() }, show: { .integer($0) }) }

    /// - Parameter isLimitOfTaurus: a wrong value is an error also in files of EOSIO-Taurus.
    static func integer(_ range: ClosedRange<Int>, unit: String = "integer", isLimitOfTaurus: Bool = false) -> Kind {
        Kind(
            name: unit,
            read: { field, usual in field.integer(in: range, usual: usual, isLimitOfTaurus: isLimitOfTaurus) },
            show: { .integer($0) })
    }

    /// Of a peer.
    static var id: Kind {
        Kind(
            name: "integer",
            read: { field, _ in
                guard let id = field.integer() else { return nil }
                if (0...largestNumber).contains(id) { return id }
                field.error("\(id) is not from 0 to \(largestNumber)", "write a small number that no other peer has")
                return nil
            }, show: { .integer($0) })
    }

    /// Taurus takes it as text, too, and 0 for the default.
    static var port: Kind {
        Kind(
            name: "integer, or text with one",
            read: { field, usual in
                guard let port = field.integer(orText: true) else { return nil }
                if port == 0 { return usual }
                if Port.range.contains(port) { return port }
                field.error(
                    "\(port) is not a port, those are 1 to 65535", "leave it out to listen on the port of address")
                return nil
            }, show: { .integer($0) })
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
    /// 0 or more, less than 1.
    static var fraction: Kind {
        Kind(
            name: "fraction",
            read: { field, _ in
                guard let number = field.decimal() else { return nil }
                if number >= 0, number < 1 { return number }
                field.error("\(number) is not a fraction from 0 to below 1", "one percent is 0.01")
                return nil
            }, show: { .fraction($0) })
    }
}

extension Kind<LoggingLevel> {
    static var loggingLevel: Kind {
        Kind<Int>.integer.converted("integer", to: { LoggingLevel(number: $0) }, from: { $0.rawValue })
    }
}

// MARK: - Texts

/// Why a text is wrong, and what to write instead.
public struct Malformed: Error, Hashable, Sendable {
    public var message: String
    public var suggestion: String

    init(_ message: String, _ suggestion: String) { (self.message, self.suggestion) = (message, suggestion) }
}

extension Kind {
    /// Text from which `parse` makes a value.
    static func text(
        _ name: String = "text", like example: String, show: @escaping @Sendable (Value) -> String = { "\($0)" },
        parse: @escaping @Sendable (String) throws(Malformed) -> Value
    ) -> Kind {
        Kind(
            name: name,
            read: { field, _ in
                guard let text = field.text(like: example) else { return nil }
                do throws(Malformed) {
                    return try parse(text)
                } catch {
                    field.error(error.message, error.suggestion)
                    return nil
                }
            }, show: { .text(show($0)) })
    }
}

extension Kind<String> {
    static func text(_ name: String = "text", like example: String) -> Kind {
        .text(name, like: example) { text throws(Malformed) in text }
    }

    /// The path of a file that can be read.
    static func file(_ privacy: FilePrivacy = .notNeeded) -> Kind {
        Kind(
            name: "path",
            read: { field, _ in
                let file = field.text(like: "/etc/prodha/...")
                if let file { field.findings.checkFile(file, of: field.path, privacy) }
                return file
            }, show: { .text($0) })
    }

    /// The path of a file that counts only with another key. Taurus takes empty text as not given.
    static var conditionalFile: Kind {
        Kind(
            name: "path",
            read: { field, _ in
                if case .string("") = field.node.value { "" } else { field.text(like: "/etc/prodha/...pem") }
            }, show: { .text($0) })
    }

    /// The chain's rule for names; a 13th character, from a smaller alphabet, is allowed.
    static var account: Kind {
        .text("account name", like: "myproducer1") { name throws(Malformed) in
            let isRight = name.unicodeScalars.enumerated().allSatisfy { index, letter in
                switch letter {
                case "1"..."5", ".", "a"..."j": index < 13
                case "k"..."z": index < 12
                default: false
                }
            }
            if isRight, name.last != "." { return name }
            throw Malformed(
                "\(name.quoted) is not an account name",
                "those have up to 12 of a-z, 1-5 and '.', and do not end in '.'")
        }
    }

    /// The name of a region or site, which is part of paths and labels.
    static func place(_ what: String) -> Kind {
        .text(like: "east") { name throws(Malformed) in
            let isAllowed = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || "-_.".contains($0) }
            if isAllowed, name.utf8.count <= 63, !name.hasPrefix("."), !name.hasPrefix("-") { return name }
            throw Malformed(
                "\(name.quoted) is no name for a \(what)",
                "use up to 63 letters, digits, '-', '_' and '.', beginning with a letter or digit, like \"east\"")
        }
    }

    /// Without a port: a web page cannot make the API's own name stand for another address.
    static var hostName: Kind {
        .text(like: "bp1.example.com") { name throws(Malformed) in
            guard let problem = Host.problem(with: name) else { return name }
            throw Malformed("\(name.quoted): \(problem)", "write a host's name, without a port")
        }
    }
}

extension Kind where Value: RawRepresentable<String> & CaseIterable {
    /// One of several words.
    static var choice: Kind {
        let words = Value.allCases.map(\.rawValue)
        return .text(like: words[0], show: \.rawValue) { text throws(Malformed) in
            if let value = Value(rawValue: text) { return value }
            throw Malformed("\(text.quoted) is not known here", "write one of \(words.joined(separator: ", "))")
        }
    }
}

extension Kind<HostPort> {
    static var address: Kind {
        .text("address", like: "127.0.0.1:8988") { text throws(Malformed) in try HostPort(parsing: text) }
    }
}

extension Kind<ServiceURL> {
    static func url(mayHavePath: Bool = false) -> Kind {
        .text("URL", like: "http://127.0.0.1:8888") { text throws(Malformed) in
            mayHavePath ? try ServiceURL(parsing: text) : try ServiceURL(withoutPath: text)
        }
    }
}

// MARK: - Lists and objects

extension Kind {
    /// - Parameter isShownEmpty: an empty list differs from a missing one.
    static func list<Element>(of kind: Kind<Element>, isShownEmpty: Bool = false) -> Kind where Value == [Element] {
        Kind(
            name: "list of \(kind.name)\(kind.name.hasSuffix("s") ? "es" : "s")", isList: true, members: kind.members,
            read: { field, _ in field.list()?.compactMap { kind.read($0, nil) } },
            show: { $0.isEmpty && !isShownEmpty ? nil : .list($0.compactMap(kind.show)) })
    }

    /// A list in which nothing may stand twice.
    static func set<Element: Hashable>(of kind: Kind<Element>) -> Kind where Value == [Element] {
        var set = list(of: kind, isShownEmpty: true)
        set.read = { field, _ in
            var places: [Element: Position] = [:]
            return field.list()?.compactMap { item in
                guard let value = kind.read(item, nil) else { return nil }
                guard let first = places.add(item.node.position, for: value) else { return value }
                item.error(
                    "\(kind.show(value)?.description ?? "it") is listed twice, first at \(first)", "keep one")
                return nil
            }
        }
        return set
    }
}

extension Kind where Value: FileObject {
    static var object: Kind { object(Value.keys) }

    /// A wrong object is read, too, so that a list keeps its indices.
    static func object(_ keys: [FileKey<Value>]) -> Kind {
        Kind(
            name: "object", members: keys.map(\.known),
            read: { field, usual in
                var value = usual ?? Value()
                field.read(keys, into: &value)
                return value
            },
            show: { .object($0.shown(keys)) },
            secrets: { value in keys.flatMap { $0.secrets(value) } },
            reload: { $0.reload(keys, from: $1) })
    }
}
