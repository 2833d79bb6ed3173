// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// "1 error", "2 errors".
public func counted(_ number: Int, _ noun: String, _ plural: String? = nil) -> String {
    "\(number) \(number == 1 ? noun : plural ?? noun + "s")"
}

/// "a", "a and b", "a, b and c".
public func enumeration(_ items: [String]) -> String {
    guard let last = items.last else { return "none" }
    return items.count == 1 ? last : items.dropLast().joined(separator: ", ") + " and " + last
}

/// "1, 2 and 3", in ascending order.
public func idList(_ ids: some Sequence<Int>) -> String { enumeration(ids.sorted().map(String.init)) }

/// "peer 1", "peers 1 and 3".
public func peerNames(_ ids: [Int]) -> String {
    (ids.count == 1 ? "peer " : "peers ") + enumeration(ids.map(String.init))
}

/// A duration for people: "312 ms", "5.2 s", "12 min", "3 h", "2 d".
public func span(_ duration: Double) -> String {
    let milliseconds = max(0, duration)
    switch milliseconds {
    case ..<1000: return "\(Int(milliseconds)) ms"
    case ..<10_000: return "\(Int(milliseconds / 1000)).\(Int(milliseconds / 100) % 10) s"
    case ..<120_000: return "\(Int(milliseconds / 1000)) s"
    case ..<7_200_000: return "\(Int(milliseconds / 60_000)) min"
    case ..<172_800_000: return "\(Int(milliseconds / 3_600_000)) h"
    default: return "\(Int(min(milliseconds / 86_400_000, 1e9))) d"
    }
}

/// "12 MiB", rounded up.
public func sizeText(_ bytes: UInt64) -> String {
    let (shift, unit) = bytes < 10 << 30 ? (20, "MiB") : (30, "GiB")
    return "\(bytes == 0 ? 0 : (bytes - 1) >> shift + 1) \(unit)"
}

/// A number that is not negative, with leading zeros up to `width` digits.
public func padded(_ number: some BinaryInteger, _ width: Int, radix: Int = 10) -> String {
    let digits = String(number, radix: radix)
    return String(repeating: "0", count: max(0, width - digits.count)) + digits
}

/// An error that is only shown to the operator.
public struct PlainError: Error, Hashable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

extension String {
    public func isLine(ofAtMost bytes: Int) -> Bool {
        let breaks: [Unicode.GeneralCategory] = [.control, .lineSeparator, .paragraphSeparator]
        return utf8.count <= bytes && !unicodeScalars.contains { breaks.contains($0.properties.generalCategory) }
    }
}

/// "0.8 s": a production gap.
package func tenths(_ milliseconds: Double) -> String {
    let tenths = Int((max(0, min(milliseconds, 1e12)) / 100).rounded())
    return "\(tenths / 10).\(tenths % 10) s"
}

/// A number of blocks: "1,200".
package func grouped(_ number: Int64) -> String {
    var text = ""
    for (place, digit) in String(number.magnitude).reversed().enumerated() {
        if place > 0, place % 3 == 0 { text = "," + text }
        text = String(digit) + text
    }
    return (number < 0 ? "-" : "") + text
}

package func unknownRegionText(_ name: String, known: [String]) -> String {
    let hint: String = known.isEmpty ? "" : "; there is \(enumeration(known.map { printable($0) }))"
    return "there is no region \(printable(name))\(hint)"
}
