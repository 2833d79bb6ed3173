// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

extension JSONScanner {
    /// Reads the next value, and lets `read` consume each value at a path of member names. `*` stands for all elements
    /// of an array.
    mutating func visit(
        _ path: ArraySlice<String>, read: (inout JSONScanner) throws(InvalidJSON) -> Void
    ) throws(InvalidJSON) {
        guard let step = path.first else { return try read(&self) }
        if step == "*" {
            try array { scanner, _ throws(InvalidJSON) in try scanner.visit(path.dropFirst(), read: read) }
        } else {
            try object { scanner, name throws(InvalidJSON) in
                if name == step { try scanner.visit(path.dropFirst(), read: read) } else { try scanner.skip() }
            }
        }
    }

    /// Reads the next value and returns the strings at a path.
    mutating func strings(at path: ArraySlice<String>) throws(InvalidJSON) -> [String] {
        var found: [String] = []
        try visit(path) { scanner throws(InvalidJSON) in found.append(try scanner.string()) }
        return found
    }

    /// Reads an object, and returns those of these members that it has.
    mutating func strings(named names: String...) throws(InvalidJSON) -> [String: String] {
        var found: [String: String] = [:]
        try object { scanner, name throws(InvalidJSON) in
            if names.contains(name) { found[name] = try scanner.string() } else { try scanner.skip() }
        }
        return found
    }

    /// Reads a whole document, and returns what `read` makes of the values at a path, without nil.
    static func values<Value>(
        in json: [UInt8], at path: ArraySlice<String>, read: (inout JSONScanner) throws(InvalidJSON) -> Value?
    ) throws(InvalidJSON) -> [Value] {
        var scanner = JSONScanner(json)
        var found: [Value] = []
        try scanner.visit(path) { scanner throws(InvalidJSON) in
            if let value = try read(&scanner) { found.append(value) }
        }
        try scanner.end()
        return found
    }
}
