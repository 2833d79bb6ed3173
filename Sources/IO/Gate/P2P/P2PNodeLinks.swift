// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Guard
import NIOCore
import Vocabulary

// What `OutsideNodes` needs to know of the gate's links.

extension P2PLink {
    /// Nil unless the link carries blocks, and the other node has named its head.
    ///
    /// A node has the name of its machine, because either side may dial, and the port of one that dials in differs each time.
    /// A gate that dials in from this machine is left out: it would have the name of any outside node that does so, too.
    var nodeLink: NodeLink? {
        guard hasNamedHead, traffic.carries(.signedBlock), let outside else { return nil }
        let isLocal: Bool = HostPort(host: outside.host, port: 0).isLoopback
        if isLocal, isOutsideGuarded, peer == nil { return nil }
        return NodeLink(
            to: isLocal ? nodeName : outside.host,
            isOutsideGuarded ? .guarded : direction == .dialedIn ? .accepted : .listed, height: outsideHeights.head,
            silence: isUp ? outside.silence : nil)
    }
}

extension P2PGate {
    /// A node that lacks the blocks that nodeos asks for ends its link before the next report.
    func keepForNextReport(ended link: P2PLink) {
        guard var ended = link.nodeLink, !link.isUnlisted || endedLinks.count < OutsideNodes.mostNames else { return }
        ended.silence = nil
        endedLinks.append(ended)
    }

    /// nodeos answers a time message with its own.
    func probeLinks() {
        for link in links where link.isUp && link.hasNamedHead && !link.isOutsideGuarded {
            link.forward(P2PSessionOpening.time(unixMilliseconds: wallClock()), from: .local)
            link.outside?.flush()
        }
    }
}
