// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// An exception in nodeos's JSON: the member `error` of a response, or the member `except` of a trace.
package struct NodeosException: Hashable, Sendable {
    package private(set) var code: Int64?
    /// Such as `eosio_assert_message_exception`.
    package private(set) var name = ""
    /// The general text of that code.
    package private(set) var what = ""
    /// The innermost message first.
    package private(set) var details: [String] = []
    /// The source file of nodeos that raised it.
    package private(set) var file: String?

    fileprivate init() {}

    package init(from scanner: inout JSONScanner) throws(InvalidJSON) { try read(&scanner) }

    fileprivate mutating func read(_ scanner: inout JSONScanner) throws(InvalidJSON) {
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "code": code = try scanner.signedInteger()
            case "name": name = try scanner.string()
            case "what", "message": what = try scanner.string()
            case "details":
                try scanner.array { scanner, index throws(InvalidJSON) in try readDetail(&scanner, isFirst: index == 0)
                }
            default: try scanner.skip()
            }
        }
    }

    private mutating func readDetail(_ scanner: inout JSONScanner, isFirst: Bool) throws(InvalidJSON) {
        try scanner.object { scanner, member throws(InvalidJSON) in
            switch member {
            case "message": details.append(try scanner.string())
            case "file" where isFirst: file = try scanner.string()
            default: try scanner.skip()
            }
        }
    }
}

/// The body with which nodeos refuses a call.
package struct NodeosErrorBody: Sendable {
    /// Longest text of nodeos that is used in messages, in characters.
    package static let longestMessage = 300

    /// The text of the HTTP status, such as `Internal Service Error`.
    package private(set) var summary = ""
    package private(set) var exception = NodeosException()
    /// If false, the other members have what preceded the fault. A contract chooses the text of a detail, and must not be
    /// able to hide the code before it.
    package private(set) var isWellFormed = true

    /// The gist, on one line.
    package var message: String {
        var all: [String] = []
        for text in [summary] + exception.details.prefix(2) + [exception.what] {
            let text = printable(text, limit: Self.longestMessage, mask: " ")
            if !text.isEmpty, !all.contains(text) { all.append(text) }
        }
        return printable(all.joined(separator: ": "), limit: Self.longestMessage, mask: " ")
    }

    package init(_ json: [UInt8]) {
        var scanner = JSONScanner(json)
        do throws(InvalidJSON) {
            try scanner.object { scanner, member throws(InvalidJSON) in
                switch member {
                case "error": try exception.read(&scanner)
                case "message": summary = try scanner.string()
                default: try scanner.skip()
                }
            }
            try scanner.end()
        } catch {
            isWellFormed = false
        }
    }
}
