// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// A value of the configuration file with its path, such as `peers[1].address`.
struct Field {
    let node: DocumentNode
    /// Empty for the whole document.
    let path: String
    let findings: Findings

    func error(_ message: String, _ suggestion: String? = nil) {
        findings.report(.error, node.position, path.isEmpty ? nil : path, message, suggestion)
    }

    func warn(_ message: String, _ suggestion: String? = nil) {
        findings.report(.warning, node.position, path, message, suggestion)
    }

    /// Handles a mistake that EOSIO-Taurus accepts: warns and returns `value` in a Taurus file, and throws otherwise.
    func tolerate<Value>(_ message: String, _ suggestion: String, as value: Value) throws(Malformed) -> Value {
        guard findings.isTaurusFile else { throw Malformed(message, suggestion) }
        warn(message, suggestion)
        return value
    }

    /// A private key would pass for a name or a path, and then appear in the status and the metrics. Only the
    /// arguments of `on_change` may be secrets.
    func refusePrivateKey() {
        guard case .string(let text) = node.value, findings.isValid(path), !path.hasPrefix("on_change["),
            Scrubber.isPrivateKey(text)
        else { return }
        findings.report(
            findings.isTaurusFile ? .warning : .error, node.position, path, "the value is a private key",
            "keys belong in files of their own: write a path or a name here")
    }

    func integer(orText mayBeText: Bool = false) throws(Malformed) -> Int {
        let message = "found \(node.summary), wanted a whole number\(mayBeText ? ", bare or as text" : "")"
        // Taurus reads 2.0 and "2" as 2.
        if case .number(let literal) = node.value {
            if let number = Int(literal) { return number }
            if let number = Double(literal).flatMap(Int.init(exactly:)) {
                return try tolerate(message, "write \(number)", as: number)
            }
        } else if case .string(let text) = node.value, let number = Int(text), text.first != "+" {
            return mayBeText ? number : try tolerate(message, "write \(number), without quotes", as: number)
        }
        throw Malformed(message, "write it like 3, without quotes or a point")
    }

    func text(like example: String) throws(Malformed) -> String {
        guard case .string(let text) = node.value else {
            throw Malformed("found \(node.summary), wanted text", "write it in quotes, like \"\(example)\"")
        }
        if text.isEmpty { throw Malformed("\(path) is empty", "write it like \"\(example)\", or leave the key out") }
        if text.utf8.contains(0) { throw Malformed("found \(node.summary) with a NUL character", "remove it") }
        return text
    }

    func list() throws(Malformed) -> [Field] {
        guard case .list(let items) = node.value else {
            throw Malformed("found \(node.summary), wanted a list", "write [ ... ]")
        }
        return items.enumerated().map { Field(node: $1, path: "\(path)[\($0)]", findings: findings) }
    }

    func path(of key: String) -> String { path.isEmpty ? key : "\(path).\(key)" }

    /// Fills `object` from the members of this value.
    func read<Object>(_ keys: [FileKey<Object>], into object: inout Object) {
        guard let given = members(KnownKeys(keys.map(\.known))) else { return }
        for key in keys { key.read(given, self, &object) }
    }

    /// Returns an object's members by key. Reports and omits those that are duplicate, unknown or null.
    private func members(_ keys: KnownKeys) -> [String: Field]? {
        findings.note(path, at: node.position)
        guard case .object(let given) = node.value else {
            error("found \(node.summary), wanted an object", "write {\"\(keys.names.first ?? "key")\": ...}")
            return nil
        }
        let names = Set(keys.names)
        let present = names.intersection(given.map(\.key))
        var first: [String: DocumentNode.Member] = [:]
        var fields: [String: Field] = [:]
        for member in given {
            let key = member.key
            // Only an unknown key can be a misplaced secret, or too long for a message.
            let shown = names.contains(key) ? key : key.shortened
            let field = Field(node: member.value, path: path(of: shown), findings: findings)
            if let earlier = first.add(member, for: key) {
                let isSame = earlier.value == member.value
                findings.report(
                    isSame ? .warning : .error, member.keyPosition, field.path,
                    "duplicate key \(key.quoted), first given at \(earlier.keyPosition)"
                        + (isSame ? " with the same value" : ""), "keep one of them")
            } else if let reason = KnownKeys.retired[field.path] {
                findings.warn(member.keyPosition, field.path, "\(key) has no effect: \(reason)", "remove it")
            } else if !names.contains(key) {
                let isNote = keys.isNote(member, beside: present)
                findings.report(
                    isNote ? .warning : .error, member.keyPosition, field.path,
                    "unknown key \(key.quoted)" + (isNote ? ": it has no effect" : ""),
                    isNote ? "remove it, or leave it as a note" : keys.suggestion(for: key))
                if !isNote, let meant = Nearest.candidate(to: key, among: keys.names), meant.isLikely {
                    findings.misspellings[path(of: meant.word)] = member.keyPosition
                }
            } else if case .null = member.value.value {
                field.warn("\(key) has no value and counts as not given", "give it a value, or leave the key out")
            } else {
                fields[key] = field
                findings.note(field.path, at: member.value.position)
            }
        }
        return fields
    }
}

extension Dictionary {
    /// Adds a value unless there is one for this key, which is returned.
    mutating func add(_ value: Value, for key: Key) -> Value? {
        if let earlier = self[key] { return earlier }
        self[key] = value
        return nil
    }
}
