// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Which characters may reach a terminal or a log as they are, and what becomes of the others.

extension Unicode.Scalar {
    /// False for whatever a terminal may interpret or hide: C0 with the line breaks, DEL, C1, bidirectional overrides and
    /// other invisible marks, and code points without an agreed meaning.
    public var isPrintable: Bool {
        if isASCII { return value >= 0x20 && value != 0x7f }
        return switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .privateUse, .unassigned: false
        default: true
        }
    }

    /// The escape that stands for it in a JSON string.
    public var escapedForJSON: String { utf16.map { "\\u" + padded($0, 4, radix: 16) }.joined() }
}

extension StringProtocol {
    public var isPrintable: Bool { unicodeScalars.allSatisfy(\.isPrintable) }
}

/// Makes untrusted text safe for one line of a terminal or a log: replaces all that is not printable, and truncates it to
/// `limit`.
public func printable(_ text: String, limit: Int = 200, mask: Unicode.Scalar = "?") -> String {
    let scalars = text.unicodeScalars.prefix(limit).map { $0.isPrintable ? $0 : mask }
    return String(String.UnicodeScalarView(scalars)) + (text.unicodeScalars.count > limit ? "..." : "")
}

/// The same JSON document with escapes for all that is not printable. An encoder has escaped only C0.
public func printableJSON(_ json: [UInt8]) -> [UInt8] {
    guard json.contains(where: { $0 >= 0x7f }) else { return json }
    return String(decoding: json, as: UTF8.self).unicodeScalars.flatMap {
        ($0.value < 0x7f || $0.isPrintable ? String($0) : $0.escapedForJSON).utf8
    }
}
