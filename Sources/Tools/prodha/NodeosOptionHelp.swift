// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser

// Options of several commands. They are no option group, because each command lists them in its own order.
extension ArgumentHelp {
    static var nodeosConfig: Self {
        Self(
            "The file that nodeos reads. Default: the one that setup has found, or /etc/nodeos/config.ini.",
            valueName: "file")
    }

    static var stopNodeos: Self {
        Self(
            "The shell command that stops nodeos. Default: systemctl stop for a unit, docker stop for a container, else SIGTERM.",
            valueName: "command")
    }
}
