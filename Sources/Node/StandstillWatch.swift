// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Raft

/// When the log should say that nobody of this group may produce: after ten seconds, then once a minute.
struct StandstillWatch {
    static let patience = Duration.seconds(10)

    private var since: Instant?
    private var lines = OnceAMinute()
    private var isTold = false

    enum Line: Equatable {
        case standsStill(Duration)
        case goesOn(Duration)
    }

    /// - Parameter isStill: it should go on by itself, and does not.
    mutating func look(isStill: Bool, at now: Instant) -> Line? {
        guard isStill else {
            defer { (since, isTold, lines) = (nil, false, OnceAMinute()) }
            return isTold ? since.map { .goesOn(now - $0) } : nil
        }
        let beginning = since ?? now
        since = beginning
        guard now - beginning >= Self.patience, lines.isDue(now) else { return nil }
        isTold = true
        return .standsStill(now - beginning)
    }
}

extension Node {
    /// The leader tells, and without one every peer.
    func tellStandstill(at now: Instant) {
        let reason = visibleObstacle(at: now)
        switch standstill.look(isStill: reason.map { $0.outlook != .intended } ?? false, at: now) {
        case .standsStill(let length):
            guard let reason else { break }
            if replica.raft.leader == nil, replica.state.groupID != nil { self.links?.askWhetherRemoved() }
            let links = replica.raft.leader == nil || reason == .noQuorum ? linkTrouble : []
            logger.warning(
                "nobody has been able to produce for \(length.components.seconds) s: \(([reason.message] + links).joined(separator: " "))",
                metadata: ["reason": "\(reason.rawValue)"])
        case .goesOn(let length):
            logger.notice("the standstill is over", metadata: ["seconds": "\(length.components.seconds)"])
        case nil: break
        }
    }

    /// A sentence for each peer without a link.
    private var linkTrouble: [String] {
        others.sorted().compactMap { peer in
            let link = links?.links[peer]
            guard link?.connectedSince == nil else { return nil }
            let why = link?.lastRefusal ?? link?.lastFailure ?? "it has not called yet"
            return "Peer \(peer) is not linked: \(why)."
        }
    }
}
