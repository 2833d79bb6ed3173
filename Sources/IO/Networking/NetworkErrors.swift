// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import POSIX

/// Explains an error of the operating system or of NIO to an operator.
public func plainReason(_ error: any Error) -> String {
    switch error {
    // Without the name of the system call.
    case let error as IOError: errorText(error.errnoCode)
    case ChannelError.connectTimeout: "no answer to the connection attempt"
    case NameResolver.Failure.unknown: "the host name is not known"
    default: "\(error)"
    }
}

extension Error {
    /// The machine has answered that nothing listens on the port.
    public var isRefusedConnection: Bool { (self as? IOError)?.errnoCode == ECONNREFUSED }
    public var isConnectTimeout: Bool { if case .connectTimeout? = self as? ChannelError { true } else { false } }
    /// This machine lacks the address, or its whole family.
    var isMissingAddress: Bool { [EADDRNOTAVAIL, EAFNOSUPPORT].contains((self as? IOError)?.errnoCode) }
}
