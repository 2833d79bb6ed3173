// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An error with which nodeos, or a proxy before it, answers a transaction. The lists follow nodeos's source, and must
/// not be derived from prodha's.
public struct ErrorAnswer: Hashable, Sendable {
    public let status: Int
    public let body: [UInt8]

    private init(_ status: Int, text: String) { (self.status, body) = (status, Array(text.utf8)) }

    /// - Parameter file: where nodeos raises it.
    private init(_ code: Int, status: Int = 500, in file: String = "exceptions.hpp") {
        let details = #"[{"message":"m","file":"\#(file)","line_number":1,"method":"f"}]"#
        let error = #"{"code":\#(code),"name":"n","what":"w","details":\#(details)}"#
        self.init(status, text: #"{"code":\#(status),"message":"m","error":\#(error)}"#)
    }

    /// The usual errors of a transaction that nodeos has not kept.
    public static let refusals: [ErrorAnswer] =
        [
            3_010_010, 3_040_000, 3_040_003, 3_040_006, 3_040_007, 3_050_001, 3_050_003, 3_050_004, 3_060_001,
            3_070_002, 3_080_001, 3_080_002, 3_090_002, 3_090_003, 3_090_004, 3_130_002,
        ].map { ErrorAnswer($0) } + [
            ErrorAnswer(3_090_003, status: 401), ErrorAnswer(3_200_006, status: 400),
            ErrorAnswer(10, in: "elliptic_secp256k1.cpp"), ErrorAnswer(0, in: "elliptic_r1.cpp"),
        ]

    /// Refusals that a stall of the machine causes, too.
    public static let tooSlow: [ErrorAnswer] =
        [3_080_004, 3_080_008, 3_081_001].map { ErrorAnswer($0) } + [
            ErrorAnswer(202, text: #"{"processed":{"except":{"code":3080004,"name":"n","stack":[]}}}"#)
        ]

    /// Errors that come whether or not nodeos has kept the transaction. The last code is one of a later version.
    public static let ambiguous: [ErrorAnswer] =
        [
            0, 1, 2, 6, 7, 8, 10, 13, 3_010_014, 3_015_010, 3_015_011, 3_015_013, 3_040_018, 3_060_101, 3_080_003,
            3_080_005, 3_080_006, 3_080_011, 3_080_012, 3_140_002, 3_990_001,
        ].map { ErrorAnswer($0) } + [
            // "Busy" of Leap and of Spring.
            ErrorAnswer(429, status: 429), ErrorAnswer(503, status: 503), ErrorAnswer(11, status: 422),
        ] + [400, 404, 408, 413, 429, 500, 502, 503, 504].map { ErrorAnswer($0, text: "<html>proxy</html>") }
}
