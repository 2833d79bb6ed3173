// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Vocabulary

/// The confirmation question that the operator answers before a change.
public struct ConfirmationPrompt: Hashable, Sendable {
    public var text: String
    /// The text that the operator must type. If nil, a yes is enough, because the change can be undone.
    public var expected: String?

    public init(text: String, expected: String? = nil) {
        self.text = text
        self.expected = expected
    }

    /// A name from the operator or from a peer, for a question.
    static func shown(_ name: String) -> String { printable(name, limit: 80) }

    public var prompt: String { printable(text, limit: .max) + (expected == nil ? " [y/N] " : "") }

    public func isConfirmed(by answer: String?) -> Bool {
        guard let answer = answer?.filter({ !$0.isNewline }), !answer.isEmpty else { return false }
        return expected.map { $0 == answer } ?? ["y", "yes"].contains(answer.lowercased())
    }
}

extension ClusterView {
    /// The active region, according to its own peers or to a recent report that `region` has received.
    public func activeRegion(seenFrom region: RegionView) -> String? {
        if region.isActive == true { return region.name }
        if let active = regions.first(where: { $0.isActive == true }) { return active.name }
        return region.heard.first { $0.report?.state == .active && $0.isRecent }?.name
    }

    /// A warning if `region` is not the active one, because the operator may have meant the other.
    /// - Parameter peer: the one that the operator has named. Its id is another machine's in the other region, so the
    ///   warning then suggests no `--region`.
    public func remark(onActingOn region: RegionView, peer: PeerName?) -> String? {
        guard let active = activeRegion(seenFrom: region), active != region.name else { return nil }
        let name = printable(active, limit: 64)
        let warning = "\(name) is the active region, not \(region.label)"
        return peer == nil ? "\(warning): to act on it, give " + shell("--region \(name)") : warning
    }
}
