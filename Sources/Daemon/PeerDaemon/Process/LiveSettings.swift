// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import HTTP
import NIOConcurrencyHelpers
import Vocabulary

/// What a reload or a change of the shared configuration replaces while the peer runs. `NodeSettings` has what is fixed at
/// the start.
final class LiveSettings {
    /// The configuration file, as it was last read.
    var file: Configuration
    /// The settings of the file and of the group that are in force. Its lists of peers and regions are the file's.
    var running: Configuration { didSet { derive() } }
    /// Every entry that this peer knows, whether or not its region has committed it yet.
    var shared: SharedConfiguration { didSet { derive() } }
    /// `running`, with the present peers and regions.
    private(set) var configuration: Configuration
    /// Set by `keepLastGoodCopy`.
    var onChange: (Configuration) -> Void = { _ in }
    /// The names that requests may have in their `Host` header, for the API's loop.
    let apiNames: NIOLockedValueBox<HostNames>
    /// The API's loop reads it too.
    let sharedAccess: NIOLockedValueBox<Access>
    var access: Access { sharedAccess.withLockedValue { $0 } }
    var certificates: OwnCertificates

    /// - Parameter file: if `running` also has settings of the group.
    init(
        _ running: Configuration, file: Configuration? = nil, shared: SharedConfiguration = SharedConfiguration(),
        security: Security
    ) {
        (self.file, self.running, self.shared, configuration) = (file ?? running, running, shared, running)
        apiNames = NIOLockedValueBox(HostNames(ofAPI: running))
        sharedAccess = NIOLockedValueBox(security.access)
        certificates = OwnCertificates(security)
        derive()
    }

    /// Takes the tokens that a reload has read.
    func renew(_ access: Access) {
        var access: Access = access
        access.groupTokens = GroupTokens(shared, in: configuration)
        sharedAccess.withLockedValue { $0 = access }
    }

    private func derive() {
        configuration = running.withTopology(of: shared)
        apiNames.withLockedValue { $0 = HostNames(ofAPI: configuration) }
        renew(access)
        onChange(configuration)
    }
}

extension HostNames {
    fileprivate init(ofAPI configuration: Configuration) {
        let own = configuration.selfPeer.map { [$0.api.host, $0.address.host] } ?? []
        self.init(configuration.apiHostNames + [configuration.apiListen.host] + own)
    }
}
