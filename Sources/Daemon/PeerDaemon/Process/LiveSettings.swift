// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOConcurrencyHelpers

/// What a reload replaces while the peer runs. `NodeSettings` has what is fixed at the start.
final class LiveSettings {
    /// The settings that are in force.
    var configuration: Configuration
    /// The API's loop reads it too.
    let sharedAccess: NIOLockedValueBox<Access>
    var access: Access { sharedAccess.withLockedValue { $0 } }
    var certificates: OwnCertificates

    init(_ configuration: Configuration, security: Security) {
        self.configuration = configuration
        sharedAccess = NIOLockedValueBox(security.access)
        certificates = OwnCertificates(security)
    }
}
