// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Testing
import Vocabulary

/// `member/add` passes this text on to its caller.
@Test func aMalformedAddressReadsAsASentence() throws {
    let error = try #require(throws: Malformed.self) { try HostPort(parsing: "bp4") }
    #expect("\(error)" == #""bp4" has no port; write host:port, like bp1.example.com:8988"#)
}

@Test(arguments: [
    ("2001:db8::5:9876", #": "[2001:db8::5]:9876", or "[2001:db8::5:9876]:PORT" if 9876 is a part of the host"#),
    ("::1:8988", #": "[::1]:8988", or "[::1:8988]:PORT" if 8988 is a part of the host"#),
    ("2001:db8::5:19876", #": "[2001:db8::5]:19876""#),
    ("2001:db8:0:0:0:0:0:5:9876", #": "[2001:db8:0:0:0:0:0:5]:9876""#),
    ("fe80::1%eth0:8988", #": "[fe80::1%eth0]:8988""#),
    ("::ffff:10.0.0.1:8988", #": "[::ffff:10.0.0.1]:8988""#),
    ("2001:db8::5", #", and add its port: "[2001:db8::5]:PORT""#),
    ("fd00::a:1f", #", and add its port: "[fd00::a:1f]:PORT""#),
])
func theSuggestionForAnIPv6AddressWithoutBracketsKeepsHostAndPort(text: String, advice: String) throws {
    let error = try #require(throws: Malformed.self) { try HostPort(parsing: text) }
    #expect(error.suggestion == "put an IPv6 address in brackets" + advice)
}

@Test func otherSpellingsOfAnAddressMeanTheSame() throws {
    #expect(try HostPort(parsing: "[::ffff:127.0.0.1]:1").isLoopback)
    #expect(try !HostPort(parsing: "[::ffff:10.0.0.1]:1").isLoopback)
    #expect(try HostPort(parsing: "[0:0:0:0:0:0:0:0]:1").isWildcard)
    for zone in ["br-lan", "eth0.100", "wg_0"] {
        #expect(try HostPort(parsing: "[fe80::1%\(zone)]:1").host == "fe80::1%\(zone)")
    }
    let twice = Samples.peers.replacing("localhost:8989", with: "10.0.0.1:8990")
        .replacing("localhost:8990", with: "[::ffff:10.0.0.1]:8990")
    #expect(load(Samples.extended(peers: twice)).errors.contains { $0.key == "peers[2].address" })
}

@Test func aMalformedAddressOfThisPeerIsOneError() throws {
    let peers = Samples.peers.replacing(#""listening_port": 8988, "address": "localhost"#, with: #""address": "a b"#)
    #expect(try soleError(Samples.extended(peers: peers)).key == "peers[0].address")
}
