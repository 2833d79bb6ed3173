// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// A change that an operator requests from the leader of one group. `ActRunner` carries it out, and asks the act at each
/// step in the order of these requirements. Each act is one file in `Acts`.
public protocol Act: Sendable {
    associatedtype Change: DocumentPart
    associatedtype Answer: Document

    /// The prefix of the operation id, and the act's name in messages.
    var name: String { get }
    var endpoint: OperatorEndpoint<Change, Answer> { get }

    /// The peer that the operator has named. Its name can select the region.
    var namedPeer: PeerName? { get }
    /// Ends the act because of the state of other regions, even if an earlier attempt may have been applied.
    func objection(to region: RegionView, in view: ClusterView, _ run: ActRun) -> ActOutcome?
    /// Ends the act without a question or a request, for example because the region has the state already.
    func settled(in region: RegionView, _ run: ActRun) -> ActOutcome?
    /// What to request. Fails if the act names a peer or a site that the region does not have.
    func change(in region: RegionView) throws(CommandError) -> Change
    /// Adds what has happened while the act has waited.
    func amend(_ change: inout Change, _ run: ActRun)
    /// What speaks against the act, unless the operator gives `--force`.
    func findings(in region: RegionView, of view: ClusterView) -> [String]
    /// Whether to wait for the findings to go away, instead of giving up at once.
    var waitsOutFindings: Bool { get }
    /// - Parameter region: the name of the region that is to be changed, ready to be printed.
    func question(about region: String) -> ActQuestion
    /// Whether to wait for the region's first epoch, which would make an earlier request outdated.
    var needsBootstrap: Bool { get }
    /// If this peer leads, another one takes over first.
    var peerThatMustNotLead: PeerName? { get }
    /// Ends the act before that hand-over, because the group would refuse it afterwards.
    func objectionToHandOver(in region: RegionView, _ run: ActRun) -> ActOutcome?
    /// Blocks until the request may be sent. Returns an outcome if it never will.
    func waitUntilDue(_ run: inout ActRun, runner: ActRunner) -> ActOutcome?
    /// Whether the act ends the leadership of this peer. Then it waits for the end of the producer's turn.
    func endsLeadership(of leader: Int, in region: RegionView) -> Bool
    /// How much longer than usual the leader may take for its answer.
    var extraAnswerMS: Int64 { get }
    /// Recognizes an error that another attempt would not cure, although its name suggests so.
    func finalFailure(_ error: ErrorDocument, after duration: Duration, _ run: ActRun) -> ActOutcome?
    /// Tells the operator what the leader has answered.
    func outcome(of answer: Answer, in region: RegionView, _ run: ActRun, runner: ActRunner) -> ActOutcome
}

extension Act {
    public var namedPeer: PeerName? { nil }
    public func objection(to region: RegionView, in view: ClusterView, _ run: ActRun) -> ActOutcome? { nil }
    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? { nil }
    public func findings(in region: RegionView, of view: ClusterView) -> [String] { [] }
    public func amend(_ change: inout Change, _ run: ActRun) {}
    public var waitsOutFindings: Bool { false }
    public var needsBootstrap: Bool { false }
    public var peerThatMustNotLead: PeerName? { nil }
    public func objectionToHandOver(in region: RegionView, _ run: ActRun) -> ActOutcome? { nil }
    public func waitUntilDue(_ run: inout ActRun, runner: ActRunner) -> ActOutcome? { nil }
    public func endsLeadership(of leader: Int, in region: RegionView) -> Bool { false }
    public var extraAnswerMS: Int64 { 0 }
    public func finalFailure(_ error: ErrorDocument, after duration: Duration, _ run: ActRun) -> ActOutcome? { nil }

    /// The question that the operator answers first.
    public func question(region: String) -> ActQuestion { question(about: printable(region, limit: 80)) }

    /// "peer 2", for a question.
    func named(_ peer: PeerName) -> String { "peer \(printable(peer.text, limit: 80))" }
}
