// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The words with which a peer or a command says that a request has changed nothing, and so can be repeated safely.
public let noEffectText: String = "nothing was done"

/// "The body is too large; nothing was done; send less".
public func withoutEffect(_ reason: String, remedy: String? = nil) -> String {
    [reason, noEffectText, remedy].compactMap(\.self).joined(separator: "; ")
}
