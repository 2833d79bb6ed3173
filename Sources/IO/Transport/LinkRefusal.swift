// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// Why one peer refuses a link to another.
public enum LinkRefusal: Hashable, Sendable {
    /// That peer is no longer a member, and must stop.
    case removed(PeerID)
    /// A survivor continues the group under this name.
    /// - Parameter takesAlong: the refused peer was linked to the survivor when the operator gave the command, so it
    ///   rejoins without another command.
    case superseded(by: GroupID, takesAlong: Bool)
    /// The two peers have the data of different groups.
    case otherGroup(refused: PeerID, GroupID, refuser: PeerID, GroupID)
    /// The peer with the lower id has connected. It does so only to ask whether the other one has a graver refusal, so
    /// this answer means that nothing is wrong.
    case wrongDirection(from: PeerID, to: PeerID)
    /// Only the refusing side knows this case, because the other one is too old to decode it.
    case outdated(PeerID, OutdatedVersion)
    /// A reason for people only.
    case other(String)
}

// MARK: - The encoding in wire version 8

extension LinkRefusal {
    /// The body of the frame. It is a sentence, so that a version which does not know the case can still log it. Other
    /// peers decode these forms, so they change only with the wire version.
    public var encoded: String {
        switch self {
        case .removed(let peer): "peer \(peer) was removed from the group"
        case .superseded(let group, let takesAlong):
            "a survivor continues the group as \(group)\(takesAlong ? ", and takes this peer along" : "")"
        case .otherGroup(let refused, let theirs, let refuser, let own):
            "peer \(refused) has the data of group \(theirs) and peer \(refuser) that of group \(own)"
        case .wrongDirection(let caller, let called):
            "peer \(caller) dialled peer \(called), which is for the peer with the higher id to do: "
                + "check that peer \(called) can reach peer \(caller)"
        case .outdated(let peer, let version): "peer \(peer) \(version): \(OutdatedVersion.remedy)"
        case .other(let reason): reason
        }
    }

    /// Takes the ids out of the sentence, and chooses the case that encodes to exactly that sentence.
    public init(encoded: String) {
        let words = encoded.split { $0 == " " || $0 == "," }
        let groups = words.compactMap { (try? Hex.decode(String($0))).flatMap(GroupID.init) }
        let peers = words.filter { $0.count < 2 * GroupID.byteCount }.compactMap { Int($0) }.filter { $0 >= 0 }
        let candidates: [LinkRefusal] =
            switch (peers.count, groups.count) {
            case (1, 0): [.removed(PeerID(peers[0]))]
            case (0, 1): [false, true].map { .superseded(by: groups[0], takesAlong: $0) }
            case (2, 2): [.otherGroup(refused: PeerID(peers[0]), groups[0], refuser: PeerID(peers[1]), groups[1])]
            case (4, 0): [.wrongDirection(from: PeerID(peers[0]), to: PeerID(peers[1]))]
            default: []
            }
        self = candidates.first { $0.encoded == encoded } ?? .other(encoded)
    }
}
