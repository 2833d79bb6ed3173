// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A value of the configuration file with its path, such as `peers[1].address`. Its readers return nil for a wrong value, which
/// they report.
struct Field {
    let node: DocumentNode
    /// Empty for the whole document.
    let path: String
    let findings: Findings

    func error(_ message: String, _ suggestion: String? = nil) {
        findings.error(node.position, path.isEmpty ? nil : path, message, suggestion)
    }

    func warn(_ message: String, _ suggestion: String? = nil) {
        findings.warn(node.position, path, message, suggestion)
    }

    /// As `Findings.errorUnlessTaurus`. Returns `value` if the file may still be used.
    func errorUnlessTaurus<Value>(_ message: String, _ suggestion: String?, use value: Value?) -> Value? {
        findings.report(findings.isTaurusFile ? .warning : .error, node.position, path, message, suggestion)
        return findings.isTaurusFile ? value : nil
    }

    func integer(orText mayBeText: Bool = false) -> Int? {
        let message = "found \(node.found), wanted a whole number\(mayBeText ? ", bare or as text" : "")"
        // Taurus reads 2.0 and "2" as 2.
        switch node.value {
        case .number(let literal):
            if let number = Int(literal) { return number }
            guard let number = Double(literal).flatMap(Int.init(exactly:)) else { break }
            return errorUnlessTaurus(message, "write \(number)", use: number)
        case .string(let text):
            guard let number = Int(text), text.first != "+" else { break }
            return mayBeText ? number : errorUnlessTaurus(message, "write \(number), without quotes", use: number)
        case .null, .bool, .list, .object:
            break
        }
        error(message, "write it like 3, without quotes or a point")
        return nil
    }

    /// - Parameters:
    ///   - usual: the default, which Taurus files with a wrong value get.
    ///   - isLimitOfTaurus: Taurus refuses other values, too.
    func integer(in range: ClosedRange<Int>, usual: Int?, isLimitOfTaurus: Bool) -> Int? {
        guard let number = integer() else { return nil }
        if range.contains(number) { return number }
        var message = "\(number) is not from \(range.lowerBound) to \(range.upperBound)"
        let suggestion = usual.map { "leave it out for \($0)" }
        guard !isLimitOfTaurus else {
            error(message, suggestion)
            return nil
        }
        if let usual, findings.isTaurusFile { message += ", \(usual) is used instead" }
        return errorUnlessTaurus(message, suggestion, use: usual)
    }

    func decimal() -> Double? {
        if case .number(let literal) = node.value, let number = Double(literal), number.isFinite { return number }
        error("found \(node.found), wanted a number", "write it like 0.01, without quotes")
        return nil
    }

    func flag() -> Bool? {
        let message = "found \(node.found), wanted true or false"
        switch node.value {
        case .bool(let flag): return flag
        // Taurus takes "true", "false" and numbers.
        case .string("true"), .number("1"): return errorUnlessTaurus(message, "write true, without quotes", use: true)
        case .string("false"), .number("0"):
            return errorUnlessTaurus(message, "write false, without quotes", use: false)
        case .null, .number, .string, .list, .object:
            error(message, "write true or false, without quotes")
            return nil
        }
    }

    func text(like example: String) -> String? {
        guard case .string(let text) = node.value else {
            error("found \(node.found), wanted text", "write it in quotes, like \"\(example)\"")
            return nil
        }
        if text.isEmpty {
            error("\(path) is empty", "write it like \"\(example)\", or leave the key out")
        } else if text.unicodeScalars.contains("\0") {
            error("found \(node.found) with a NUL character", "remove it")
        } else {
            return text
        }
        return nil
    }

    func list() -> [Field]? {
        guard case .list(let items) = node.value else {
            error("found \(node.found), wanted a list", "write [ ... ]")
            return nil
        }
        return items.enumerated().map { Field(node: $1, path: "\(path)[\($0)]", findings: findings) }
    }

    /// The values of an object by their keys, without those that are null or unknown. Nil when it is no object.
    func members(_ keys: KnownKeys) -> [String: Field]? {
        findings.note(path, at: node.position)
        guard case .object(let given) = node.value else {
            error("found \(node.found), wanted an object", "write {\"\(keys.names.first ?? "key")\": ...}")
            return nil
        }
        let names = Set(keys.names)
        let present = names.intersection(given.map(\.key))
        var first: [String: DocumentNode.Member] = [:]
        var fields: [String: Field] = [:]
        for member in given {
            let (key, name) = (member.key, member.key.shortened)
            let field = Field(node: member.value, path: path.isEmpty ? name : "\(path).\(name)", findings: findings)
            if let earlier = first.add(member, for: key) {
                let isSame = earlier.value.isSame(as: member.value)
                findings.report(
                    isSame ? .warning : .error, member.keyPosition, field.path,
                    "duplicate key \(key.quoted), first given at \(earlier.keyPosition)"
                        + (isSame ? " with the same value" : ""), "keep one of them")
            } else if !names.contains(key) {
                let isNote = keys.isNote(member, beside: present)
                findings.report(
                    isNote ? .warning : .error, member.keyPosition, field.path,
                    "unknown key \(key.quoted)" + (isNote ? ": it has no effect" : ""),
                    isNote ? "remove it, or leave it as a note" : keys.suggestion(for: key))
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
