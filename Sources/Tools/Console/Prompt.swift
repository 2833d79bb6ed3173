// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Operations
import Vocabulary

/// A peer's last answer.
struct LastStatus: Sendable {
    var status: StatusDocument
    var at: ContinuousClock.Instant
}

/// The console's prompt, which shows the state of the connected peer, and which regions are in trouble.
struct Prompt: Equatable {
    /// If the last answer is older than this, the prompt shows its age instead of the state.
    static let freshFor = Duration.seconds(4)

    /// ANSI colour codes.
    enum Colour: Int {
        case red = 31
        case green, yellow
    }

    /// `east/2`, or the peer's API before its first answer.
    var label: String
    /// `LEADER`, or the role in small letters. Nil before the first answer.
    var role: String?
    /// The group's last block, or in a standby region the chain's head.
    var head: UInt32?
    /// `ok`, why the peer may not produce, or the answer's age.
    var state: String?
    var colour: Colour
    /// `ALARM`, `!east` for a region with a finding, `!east:unreachable`, and `!east:denied` for a refused token.
    var marks: [String] = []
    var isEnabled: Bool

    init(
        _ target: PeerTarget, _ last: LastStatus?, in view: ClusterView? = nil, now: ContinuousClock.Instant,
        isEnabled: Bool
    ) {
        self.isEnabled = isEnabled
        if let view {
            marks =
                (view.hasAlarm ? ["ALARM"] : [])
                + view.troubledRegions.map {
                    "!" + printable($0.label, limit: 64) + ($0.isDenied ? ":denied" : $0.up == 0 ? ":unreachable" : "")
                }
        }
        guard let last else {
            label = printable(target.label, limit: 64)
            state = "?"
            colour = .red
            return
        }
        let status = last.status
        label = printable("\(status.peer.region)/\(status.peer.id)", limit: 64)
        role = status.raft.role == .leader ? "LEADER" : printable(status.raft.role.rawValue, limit: 16)
        head = status.production.head?.blockNum
        if !status.production.regionActive, let view, let region = view.region(named: status.peer.region) {
            head = view.chainHeight(includingReportsTo: region) ?? head
        }
        let age = now - last.at
        if age > Self.freshFor {
            state = "?\(age.components.seconds)s"
            colour = .red
        } else {
            state = Self.state(status.production)
            colour = state == nil || state == "ok" ? .green : .yellow
        }
    }

    /// Nil for a healthy follower.
    private static func state(_ production: StatusDocument.Production) -> String? {
        if production.canProduce { return "ok" }
        if production.state == .activating { return "activating" }
        if !production.regionActive { return "standby" }
        if production.paused { return "paused" }
        switch production.reason {
        case .notLeader, nil: return nil
        case let reason?: return printable(reason.rawValue, limit: 32)
        }
    }

    /// - Parameter paint: colours a text.
    func text(_ paint: (_ text: String, _ code: String) -> String) -> String {
        let parts = [
            label, role.map { $0 == "LEADER" ? paint($0, "1") : $0 }, head.map { "#\($0)" },
            state.map { paint($0, "\(colour.rawValue)") },
            marks.isEmpty ? nil : paint(marks.joined(separator: " "), "1;\(Colour.red.rawValue)"),
            isEnabled ? paint("enabled", "1;31") : nil,
        ]
        return parts.compactMap { $0 }.joined(separator: " ") + "> "
    }

    /// \u{1} and \u{2} tell readline that what is between them takes no space.
    static func coloured(_ text: String, _ code: String) -> String {
        "\u{1}\u{1b}[\(code)m\u{2}\(text)\u{1}\u{1b}[0m\u{2}"
    }
}

extension PeerTarget {
    func isSame(as other: PeerTarget) -> Bool {
        if let id, let otherID = other.id { return id == otherID && region == other.region }
        return api != nil && api == other.api
    }
}
