// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks

/// A peer as the operator names it: `2`, `west/2`, `west-2`, its API, the address of its peer port, or their host.
///
/// A text can have several readings: `bp-2` is peer 2 of a region `bp`, or a host. Only the known peers can decide, so
/// this holds every reading, and PeerNames.swift gives their precedence.
public struct PeerName: Hashable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral {
    /// As it was typed.
    public let text: String
    /// It has a port or a scheme, or lists several APIs. So it can be called without knowing any peer.
    public let isAddress: Bool
    /// Any integer, also `02`, which is no peer's id.
    public let isNumber: Bool
    /// If the whole name is an id.
    let id: Int?
    /// The part before `/` or `-`, in lower case, if a number follows.
    let region: String?
    private let idInRegion: Int?
    /// Unlike `2` and `west-2`, it is probably meant as a host even where no peer is known.
    let looksLikeHost: Bool
    private let host: String

    public init(_ text: String) {
        func id(_ digits: Substring) -> Int? { Int(digits).flatMap { String($0) == digits ? $0 : nil } }
        self.text = text
        isAddress = text.contains(":") || text.contains(",")
        (isNumber, self.id) = (Int(text) != nil, id(text[...]))
        if let mark = text.lastIndex(where: { "/-".contains($0) }), Int(text[mark...].dropFirst()) != nil {
            (region, idInRegion) = (text[..<mark].lowercased(), id(text[mark...].dropFirst()))
        } else {
            (region, idInRegion) = (nil, nil)
        }
        looksLikeHost = text.last?.isNumber == false || text.contains(".")
        host = Self.normalized(text)
    }

    public init(id: Int) { self.init(String(id)) }
    public init(stringLiteral text: String) { self.init(text) }

    public var description: String { text }

    /// Whether this is `REGION/ID`, or `REGION-ID` as setup calls its archives. The region's case is ignored.
    func isLabel(of peer: PeerTarget) -> Bool {
        idInRegion != nil && idInRegion == peer.id && region == peer.region?.lowercased()
    }

    /// Whether this is that host, address or URL.
    func isPlace(_ place: some StringProtocol) -> Bool { Self.normalized(place) == host }

    /// As in the DNS, case and the final dot of a host name do not count.
    private static func normalized(_ place: some StringProtocol) -> String {
        let lowered = place.lowercased()
        return lowered.hasSuffix(".") ? String(lowered.dropLast()) : lowered
    }
}
