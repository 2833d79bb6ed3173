// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import HTTP
import NIOConcurrencyHelpers
import Vocabulary

/// What a reload replaces while the peer runs. `NodeSettings` has what is fixed at the start.
final class LiveSettings {
    /// The settings that are in force.
    var configuration: Configuration {
        didSet {
            apiNames.withLockedValue { $0 = HostNames(ofAPI: configuration) }
            onChange(configuration)
        }
    }
    /// Set by `keepLastGoodCopy`.
    var onChange: (Configuration) -> Void = { _ in }
    /// The names that requests may have in their `Host` header, for the API's loop.
    let apiNames: NIOLockedValueBox<HostNames>
    /// The API's loop reads it too.
    let sharedAccess: NIOLockedValueBox<Access>
    var access: Access { sharedAccess.withLockedValue { $0 } }
    var certificates: OwnCertificates

    init(_ configuration: Configuration, security: Security) {
        self.configuration = configuration
        apiNames = NIOLockedValueBox(HostNames(ofAPI: configuration))
        sharedAccess = NIOLockedValueBox(security.access)
        certificates = OwnCertificates(security)
    }
}

extension HostNames {
    fileprivate init(ofAPI configuration: Configuration) {
        let own = configuration.selfPeer.map { [$0.api.host, $0.address.host] } ?? []
        self.init(configuration.apiHostNames + [configuration.apiListen.host] + own)
    }
}
