// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Logging
import NIOCore

extension LiveSettings {
    /// Writes the `LastGoodCopy` now, and after each change of `configuration`. A failure does not stop the peer.
    func keepLastGoodCopy(on loop: any EventLoop, logger: Logger) {
        var latest: LastGoodCopy?
        onChange = { configuration in
            let (copy, file): (LastGoodCopy, String) = (LastGoodCopy(configuration), configuration.file)
            guard copy != latest else { return }
            latest = copy
            let written: EventLoopFuture<Void> = Workers.forLosses(on: loop) {
                if let place = LastGoodCopy.Place(of: file) { try copy.write(to: place) }
            }
            written.assumeIsolated().whenFailure { error in
                latest = nil
                logger.notice(
                    "cannot keep a last good copy of \(file), so an error in it would hide the group from commands: \(error)"
                )
            }
        }
        onChange(configuration)
    }
}
