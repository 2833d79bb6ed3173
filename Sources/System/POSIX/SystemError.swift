// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// This module wraps the system calls for which Swift offers only Foundation, which would add 44 MB to the program.
import Glibc

/// The error number of a failed system call.
public struct SystemError: Error, CustomStringConvertible {
    public let number: Int32
    public var description: String { errorText(number) }

    public init(number: Int32) { self.number = number }
}

public func errorText(_ number: Int32 = errno) -> String { String(cString: strerror(number)) }
