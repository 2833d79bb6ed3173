// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Testing
import Vocabulary

/// `member/add` passes this text on to its caller.
@Test func aMalformedAddressReadsAsASentence() throws {
    let error = try #require(throws: Malformed.self) { try HostPort(parsing: "bp4") }
    #expect("\(error)" == #""bp4" has no port; write host:port, like bp1.example.com:8988"#)
}
