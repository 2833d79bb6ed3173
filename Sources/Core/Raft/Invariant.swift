// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Stops the process if the condition does not hold, before a state that must not exist can do harm. Unlike
/// `precondition`, it prints the facts in release builds too.
@inline(__always)
public func invariant(
    _ holds: @autoclosure () -> Bool, _ facts: @autoclosure () -> String, file: StaticString = #fileID,
    line: UInt = #line
) {
    if !holds() { impossible(facts(), file: file, line: line) }
}

/// For code that cannot be reached.
public func impossible(_ facts: String, file: StaticString = #fileID, line: UInt = #line) -> Never {
    fatalError(facts, file: file, line: line)
}
