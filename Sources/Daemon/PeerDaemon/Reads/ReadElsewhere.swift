// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Why the local nodeos does not serve a read.
enum ReadElsewhere: Error, Hashable, CustomStringConvertible {
    case noNodeos, unreachable, busy, mayProduce, revoked, notShown, notCurrent
    /// A call of nodeos has failed with this error.
    case failed(String)

    init(_ error: any Error) { self = error as? ReadElsewhere ?? .failed("\(error)") }

    var description: String {
        switch self {
        case .noNodeos: "this peer has no nodeos"
        case .unreachable: "this peer's nodeos does not answer"
        case .busy: "this peer's nodeos is too busy"
        case .mayProduce: "this peer's nodeos may be producing"
        case .revoked: "this peer's nodeos may have begun to produce"
        case .notShown:
            "the head of this peer's nodeos is neither committed nor public, or not known to be on the active region's branch"
        case .notCurrent:
            "this peer cannot know that its nodeos has the latest blocks: it is behind, or hears no leader or no active region"
        case .failed(let error): "this peer's nodeos: \(error)"
        }
    }
}
