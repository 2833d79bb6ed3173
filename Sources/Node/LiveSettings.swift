// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration

/// What a reload replaces while the peer runs. `NodeSettings` has what is fixed at the start.
final class LiveSettings {
    /// The settings that are in force.
    var configuration: Configuration
    var access: Access
    var certificates: OwnCertificates

    init(_ configuration: Configuration, security: Security) {
        self.configuration = configuration
        access = security.access
        certificates = OwnCertificates(security)
    }
}
