// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import DemoAndBench
import Foundation
import HTTP
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import ScratchFiles
import Testing
import Vocabulary

@testable import Checks
@testable import Configuration
@testable import Operations
@testable import StatusFixtures

/// Servers on loopback for one test, and the loop that they and the client live on.
final class Loopback: Sendable {
    let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()

    /// A peer's API, which gives the same answer to all and says what it was asked.
    func serve(
        status: HTTPResponseStatus = .ok, body: @escaping @Sendable (_ path: String, _ token: String?) -> [UInt8]
    ) async throws -> Int {
        let loop = loop
        return try await serve { request in
            let token = request.headers.first(name: "authorization")
            return loop.makeSucceededFuture(.json(status, body(request.path, token)))
        }
    }

    func serve(_ handler: @escaping @Sendable (Request) -> EventLoopFuture<Response>) async throws -> Int {
        let loop = loop
        return try await loop.flatSubmit {
            let server = HTTPServer(eventLoop: loop, logger: Logger(label: "test"), handler: handler)
            let bound = NIOLoopBound(server, eventLoop: loop)
            return server.start(host: "127.0.0.1", port: 0).map { bound.value.port ?? 0 }
        }.get()
    }

    /// A listener that writes `text` to whoever connects, and then closes or keeps silent.
    func listen(writing text: String, thenClose: Bool) async throws -> Int {
        let channel = try await ServerBootstrap(group: loop)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Blurt(text: text, thenClose: thenClose))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        return channel.localAddress?.port ?? 0
    }

    /// A port that nothing listens on, and that nobody else takes.
    func closedPort() throws -> Int { try Ports.free() }

    func client(_ source: PeerSource, timeout: Duration = .seconds(2), token: String? = nil) -> ClusterClient {
        ClusterClient(
            source: source, timeout: timeout, credentials: Credentials(token: token), eventLoop: loop)
    }
}

private final class Blurt: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer
    private let text: String
    private let thenClose: Bool

    init(text: String, thenClose: Bool) {
        self.text = text
        self.thenClose = thenClose
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !text.isEmpty else { return }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: text)), promise: nil)
        if thenClose { context.close(promise: nil) }
    }
}

func api(_ port: Int) -> ServiceURL {
    ServiceURL(scheme: .http, endpoint: HostPort(host: "127.0.0.1", port: port))
}

/// The directory of a file with these APIs. The loader needs three peers, so the padding is removed afterwards.
func directory(_ region: String, _ ports: [Int], others: [Region] = []) throws -> PeerDirectory {
    let all = ports + [1, 2, 3].prefix(max(0, 3 - ports.count))
    let peers = all.enumerated().map { index, port in
        #"{"id": \#(index + 1), "address": "127.0.0.1:\#(8988 + index)", "api": "http://127.0.0.1:\#(port)"}"#
    }
    let text = """
        {"leader_election_quorum_size": \(all.count / 2 + 1), "region": "\(region)",
         "peers": [\(peers.joined(separator: ","))]}
        """
    let result = ConfigurationLoader.load(bytes: Array(text.utf8), file: "test.json", environment: [:], purpose: .tool)
    var directory = try #require(result.directory, "\(result.diagnostics)")
    directory.peers = Array(directory.peers.prefix(ports.count))
    directory.regions = others
    return directory
}

@Suite struct InspectTests {
    private let net = Loopback()

    /// The API of peer 1, which passes calls on to peers 2 and 3 of the region.
    private func forwardingPeer(_ asked: NIOLockedValueBox<[String]>) async throws -> Int {
        let (own, other) = (PeerFixture.leader(1).status.json(), PeerFixture.follower(2).status.json())
        let loop = net.loop
        return try await net.serve { request in
            asked.withLockedValue { $0.append("\(request.method) \(request.path)") }
            let response: Response =
                switch request.path {
                case "/v1/prodha/status": .json(.ok, own)
                case "/v1/prodha/peer/east/2/v1/prodha/status": .json(.ok, other)
                case "/v1/prodha/peer/east/2/v1/prodha/transfer": .json(.ok, Array("{}".utf8))
                case "/v1/prodha/peer/east/3/v1/prodha/status":
                    .json(.badGateway, ErrorDocument(.peerUnreachable, message: "there is no link to peer 3").json())
                default:
                    .json(.notFound, ErrorDocument(.notFound, message: "nothing is at \(request.path)").json())
                }
            return loop.makeSucceededFuture(response)
        }
    }

    @Test func largeAnswersComeFromAnAPIThatAnswersAlthoughARelayWasFaster() async throws {
        let asked = NIOLockedValueBox<[String]>([])
        let (loop, status) = (net.loop, PeerFixture.follower(2).status.json())
        let released = loop.makePromise(of: Void.self)
        let slow = try await net.serve { _ in released.futureResult.map { .json(.ok, status) } }
        let client = net.client(
            .directory(try directory("east", [try await forwardingPeer(asked), slow])), timeout: .seconds(60))
        let target = try await client.inspect().get().reports[1].target
        released.succeed()
        func isRelayed(isBulk: Bool) async throws -> Bool {
            asked.withLockedValue { $0 = [] }
            _ = try await client.send(Endpoints.status, to: target, isBulk: isBulk).get()
            return asked.withLockedValue { !$0.isEmpty }
        }
        // The slow status is on its way.
        let deadline = ContinuousClock.now + .seconds(30)
        while try await isRelayed(isBulk: true) { try #require(ContinuousClock.now < deadline) }
        #expect(try await isRelayed(isBulk: false))
    }

    @Test func aPeerWithAnUnreachableAPIIsAskedThroughAnother() async throws {
        let asked = NIOLockedValueBox<[String]>([])
        let ports = [try await forwardingPeer(asked), try net.closedPort(), try net.closedPort()]
        let client = net.client(.directory(try directory("east", ports)))
        let reports = try await client.inspect().get().reports
        #expect(reports.map { $0.answer?.status.peer.id } == [1, 2, nil])
        #expect(reports[2].failure == .refused)
        // A change is forwarded in the same way, exactly once.
        let answer = try await client.send(Endpoints.transfer, to: reports[1].target, body: [0]).get()
        #expect(answer.status == .ok)
        let transfers = asked.withLockedValue { $0.count { $0.hasPrefix("POST") } }
        #expect(transfers == 1)
    }

    /// Peer 2 leads in term 7. Peer 1 first answers as the leader of term 6, and from then on with `later`.
    private func alarms(whenTheOldLeaderSays later: [UInt8]) async throws -> [String] {
        let first = NIOLockedValueBox<[UInt8]?>(PeerFixture.leader(1) { $0.term = 6 }.status.json())
        let successor = PeerFixture.leader(2).status.json()
        let ports = [
            try await net.serve { path, _ in
                path == "/v1/prodha/status" ? first.withLockedValue { $0.take() } ?? later : []
            },
            try await net.serve { path, _ in path == "/v1/prodha/status" ? successor : [] },
        ]
        let client = net.client(.directory(try directory("east", ports)), timeout: .seconds(60))
        return ClusterView(try await client.inspect().get()).regions[0].alarms
    }

    @Test func aHandOverBetweenTwoAnswersIsNoAlarm() async throws {
        #expect(try await alarms(whenTheOldLeaderSays: PeerFixture.follower(1).status.json()) == [])
    }

    @Test(arguments: [true, false]) func twoProducersAreAnAlarmUnlessOneTakesItBack(answersAgain: Bool) async throws {
        let again = answersAgain ? PeerFixture.leader(1) { $0.term = 6 }.status.json() : []
        let found = try await alarms(whenTheOldLeaderSays: again)
        #expect(found.first?.hasPrefix("2 peers say that they may produce") == true, "\(found)")
    }

    @Test(arguments: ["0.1.0", "0.5.0+c4981da4"]) func aPeerOfAnEarlierReleaseGivesNoStatus(version: String)
        async throws
    {
        let whole = PeerFixture.leader(1) { $0.version = version }.status.json()
        let short = Array(#"{"schema_version": 1, "peer": {"version": "\#(version)"}}"#.utf8)
        let ports = [try await net.serve { _, _ in whole }, try await net.serve { _, _ in short }]
        let inspection = try await net.client(.directory(try directory("east", ports))).inspect().get()
        let outdated = try #require(OutdatedVersion(version))
        #expect(inspection.reports.map(\.failure) == [.outdated(outdated), .outdated(outdated)])
        #expect(ClusterView(inspection).synopsis.contains("upgrade it to 0.6.0 first, or stop the whole group"))
    }

    /// The API accepts connections but never answers. The forwarded answer must not wait for it.
    @Test func aSilentAPIHoldsNobodyUp() async throws {
        let asked = NIOLockedValueBox<[String]>([])
        let ports = [try await forwardingPeer(asked), try await net.listen(writing: "", thenClose: false)]
        let client = net.client(.directory(try directory("east", ports)), timeout: .seconds(60))
        let began = ContinuousClock.now
        let reports = try await client.inspect().get().reports
        #expect(reports.map { $0.answer?.status.peer.id } == [1, 2])
        #expect(ContinuousClock.now - began < .seconds(30))
    }

    @Test func everyPeerIsReportedAndNoneWaitsForAnother() async throws {
        let half = "HTTP/1.1 200 OK\r\ncontent-length: 500\r\n\r\n{\"schema_version\""
        let well = PeerFixture.leader(1) { $0.members = Array(1...9) }.status.json()
        let newer = Array(#"{"schema_version": 2, "peer": "what a later version may say"}"#.utf8)
        let overloaded = ErrorDocument(.tooManyConnections).json()
        let ofOtherRegion = PeerFixture.follower(3) { $0.region = "west" }.status.json()
        let ports = [
            try await net.serve { _, _ in well },
            try net.closedPort(),
            try await net.listen(writing: "", thenClose: false),
            try await net.listen(writing: "SSH-2.0-OpenSSH_9.2\r\n", thenClose: false),
            try await net.listen(writing: half, thenClose: true),
            try await net.listen(writing: half, thenClose: false),
            try await net.serve(status: .serviceUnavailable) { _, _ in overloaded },
            try await net.serve { _, _ in newer },
            try await net.serve { _, _ in Array("<html>hello</html>".utf8) },
            try await net.serve { _, _ in Array("{}".utf8) },
            try await net.serve { _, _ in ofOtherRegion },
            try await net.serve { _, _ in Array(repeating: UInt8(ascii: " "), count: ClusterClient.maxAnswerBytes + 1)
            },
        ]
        let started = ContinuousClock.now
        let inspection = try await net.client(.directory(try directory("east", ports)), timeout: .milliseconds(500))
            .inspect().get()
        let took = ContinuousClock.now - started
        #expect(took >= .milliseconds(450))
        #expect(took < .milliseconds(1400), "two deadlines were waited for one after the other: \(took)")
        #expect(inspection.reports.map(\.target.id) == Array(1...12))
        #expect(inspection.reports[0].answer?.status.peer.id == 1)
        #expect((inspection.reports[0].answer?.roundTrip ?? 0) > 0)
        let failures = inspection.reports.map { $0.failure?.name }
        #expect(
            failures == [
                nil, "connection_refused", "no_answer", "garbage", "broken_off", "no_answer", "http_error",
                "other_schema_version", "garbage", "garbage", "someone_else", "garbage",
            ])
        #expect(inspection.reports[2].failure == .noAnswer(withinMS: 500))
        #expect(
            inspection.reports[6].failure
                == .httpError(status: 503, name: "too_many_connections", message: ErrorKind.tooManyConnections.what))
        #expect(inspection.reports[7].failure == .otherSchemaVersion(2))
        #expect(inspection.reports[9].failure == .garbage("peer is missing"))
        #expect(inspection.reports[10].failure == .someoneElse(region: "west", id: 3))
        #expect(ClusterView(inspection).regions[0].total == 12)
    }

    @Test func allRegionsOfTheFileAreAsked() async throws {
        let east = try await net.serve { _, _ in PeerFixture.leader(1).status.json() }
        let west = try await net.serve { _, _ in PeerFixture.leader(7) { $0.region = "west" }.status.json() }
        let regions = [
            Region(name: "west", peers: [.init(id: 7, api: api(west)), .init(id: 8, api: api(try net.closedPort()))]),
            Region(name: "east", peers: [.init(id: 1, api: api(east))]),
        ]
        let inspection = try await net.client(.directory(try directory("east", [east], others: regions))).inspect()
            .get()
        #expect(inspection.reports.map(\.target.region) == ["east", "west", "west"])
        #expect(inspection.reports.map { $0.answer != nil } == [true, true, false])
    }

    @Test func aHostThatCannotBeFoundIsOneFailureAmongOthers() async throws {
        var file = try directory("east", [try net.closedPort()])
        file.peers[0].api = ServiceURL(scheme: .http, endpoint: HostPort(host: "nosuchhost.invalid", port: 9988))
        let inspection = try await net.client(.directory(file), timeout: .seconds(5)).inspect().get()
        let failure = try #require(inspection.reports[0].failure)
        // Which of them it is depends on this machine's name server.
        let ofSilentServer = "the name server is silent or has failed: Temporary failure in name resolution"
        let expected: [PeerFailure?] = [
            .cannotConnect("host name not known"), .cannotConnect(ofSilentServer), .noAnswer(withinMS: 5000),
        ]
        #expect(expected.contains(failure))
    }

    @Test func httpsWithoutTLSSettingsIsReported() async throws {
        var file = try directory("east", [4])
        file.peers[0].api.scheme = .https
        let inspection = try await net.client(.directory(file)).inspect().get()
        #expect(inspection.reports[0].failure?.name == "cannot_be_called")
    }

    /// Three peers that tell each other's APIs, the third of which is down.
    private func group() async throws -> [Int] {
        let shared = SharedPorts()
        var ports: [Int] = []
        for id in 1...2 {
            ports.append(
                try await net.serve { path, token in
                    let ports = shared.ports
                    if token == "Bearer secret", id != 1 {
                        return Array("the token was sent to an unknown address".utf8)
                    }
                    var fixture = id == 1 ? PeerFixture.leader(1) : .follower(id) { $0.leader = 1 }
                    fixture.members = [1, 2, 3]
                    var status = fixture.status
                    status.peer.address = "127.0.0.1:\(30000 + id - 1)"
                    status.peer.api = "http://127.0.0.1:\(ports[id - 1])"
                    for index in status.peers.indices {
                        status.peers[index].api = "http://127.0.0.1:\(ports[status.peers[index].id - 1])"
                    }
                    return status.json()
                })
        }
        ports.append(try net.closedPort())
        shared.ports = ports
        return ports
    }

    @Test func fromOnePeerTheOthersAreLearnt() async throws {
        let ports = try await group()
        let client = net.client(.api(api(ports[0])), token: "secret")
        for _ in 1...2 {
            let inspection = try await client.inspect().get()
            #expect(inspection.reports.map(\.target.id) == [1, 2, 3])
            #expect(inspection.reports.map(\.target.region) == ["east", "east", "east"])
            #expect(inspection.reports.map { $0.target.api?.port } == ports)
            #expect(inspection.reports.map { $0.failure } == [nil, nil, .refused])
            #expect(ClusterView(inspection).regions.count == 1)
        }
    }

    @Test func aPeerThatDiesWhileWatchedStaysListed() async throws {
        let ports = try await group()
        let gate = SharedPorts()
        gate.ports = [0]
        // The peer named on the command line answers correctly at first, and then with garbage.
        let given = try await net.serve { path, _ in
            if !gate.ports.isEmpty, path == "/v1/prodha/status" {
                var status = PeerFixture.leader(1).status
                status.peer.address = "127.0.0.1:\(ports[1] - 1)"
                status.peer.api = "http://127.0.0.1:\(ports[1] - 1)"
                status.peers[0].api = "http://127.0.0.1:\(ports[1])"
                status.peers[1].api = "http://127.0.0.1:\(ports[2])"
                return status.json()
            }
            return Array("no".utf8)
        }
        let client = net.client(.api(api(given)))
        let before = try await client.inspect().get()
        #expect(before.reports.map(\.target.id) == [1, 2, 3])
        gate.ports = []
        let after = try await client.inspect().get()
        #expect(after.reports.map(\.target.id) == [1, 2, 3])
        #expect(after.reports.map { $0.failure?.name } == ["garbage", nil, "connection_refused"])
        #expect(after.reports.map(\.target.region) == ["east", "east", "east"])
    }

    @Test func nothingReachableIsNotHealthy() async throws {
        let port = try net.closedPort()
        let view = ClusterView(try await net.client(.api(api(port))).inspect().get())
        #expect(view.verdict == .unreachable)
        #expect(view.exitCode == 69)
        #expect(view.headline == "nothing is known, 127.0.0.1:\(port) unreachable (connection refused)")
    }
}

@Suite struct TargetChoiceTests {
    private let file: String

    init() throws {
        file = try temporaryFile(
            """
            {"leader_election_quorum_size": 2, "region": "east",
             "peers": [{"id": 1, "address": "a:8988", "api": "http://a:1"}, {"id": 2, "address": "b:8988"},
                       {"id": 3, "address": "c:8988"}],
             "regions": [{"name": "west", "peers": [{"id": 1, "api": "http://d:9988"}]},
                         {"name": "east", "peers": [{"id": 1, "api": "http://a:1"}, {"id": 2, "api": "http://b:9988"}]}]}
            """)
    }

    @Test func theFileNamesEveryPeerOfEveryRegion() throws {
        let source = try TargetChoice(config: file).source(environment: [:])
        #expect(
            source.targets.map { "\($0.region ?? "") \($0.id ?? -1) \($0.api.map(\.description) ?? "")" } == [
                "east 1 http://a:1", "east 2 http://b:9988", "east 3 http://c:9988", "west 1 http://d:9988",
            ])
    }

    @Test func flagsBeatTheEnvironment() throws {
        let environment = ["PRODHA_CONFIG": file, "PRODHA_PEER": "other:1"]
        #expect(try TargetChoice(peer: "here:2").source(environment: environment) == .api(try .init(parsing: "here:2")))
        #expect(try TargetChoice(config: file).source(environment: ["PRODHA_PEER": "other:1"]).targets.count == 4)
        #expect(try TargetChoice().source(environment: environment).targets.count == 4)
        #expect(
            try TargetChoice().source(environment: ["PRODHA_PEER": "other:1", "PRODHA_CONFIG": ""])
                == .api(try .init(parsing: "http://other:1")))
    }

    @Test func theDefaultTargetIsTheMachinesFileOrItsLocalPeer() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "prodha-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let port = try await Loopback().listen(writing: "", thenClose: false)
        let machine = TargetChoice.Machine(folder: folder.path, port: port)
        #expect(try TargetChoice().source(environment: [:], on: machine) == .api(.init(parsing: "127.0.0.1:\(port)")))
        try FileManager.default.copyItem(atPath: file, toPath: folder.appending(path: "group.json").path)
        #expect(try TargetChoice().source(environment: [:], on: machine).targets.count == 4)
        try FileManager.default.copyItem(atPath: file, toPath: folder.appending(path: "group.yaml").path)
        let both = #expect(throws: CommandError.self) { try TargetChoice().source(environment: [:], on: machine) }
        #expect(both?.exitCode == 64 && "\(both as Any)".contains("are both there"))
    }

    @Test(arguments: [
        ("quorum_size: 2", "quorum_size: 2\nloging_level: 4"), ("region:", "regoin:"), ("east", "ea st"),
        ("peers:", "pers:"), ("2, address", "2, adress"), ("enable_ssl", "enable_sl"), ("key_file", "keyfile"),
        ("peers:", "peers: ]["),
    ])
    func aTypoInTheFileDoesNotHideThePeers(right: String, wrong: String) throws {
        let scratch: Scratch = try Scratch()
        let text: String =
            "region: east\nself: 1\nleader_election_quorum_size: 2\nenable_ssl: true\nserver_cert_file: /c\n"
            + "server_key_file: /k\nroot_cert_file: /r\nrequire_tls: true\npeers:\n"
            + (1...3).map { "  - {id: \($0), address: '127.0.0.1:700\($0)'}\n" }.joined()
        func source() throws -> PeerSource {
            try TargetChoice().source(environment: [:], on: .init(folder: scratch.path, port: 1))
        }
        let file: String = try scratch.write("group.yaml", text)
        let intact: PeerSource = try source()
        let settings: Configuration = try #require(
            ConfigurationLoader.load(file: file, environment: [:], purpose: .tool).configuration)
        try scratch.write("group.yaml", text.replacing(right, with: wrong))
        #expect(throws: CommandError.self, "no peer has run with this file") { try source() }

        try LastGoodCopy(settings).write(to: try #require(LastGoodCopy.Place(of: file)))

        let found: PeerSource = try source()
        #expect(found.targets == intact.targets && found.quorum == ["east": 2] && found.file == file)
        #expect(found.errorOfFile != nil && intact.errorOfFile == nil)
        #expect(found.ports?.region == "east", "the way to the others while this machine's peer is down")
    }

    @Test func mistakesSayWhatToGive() throws {
        func error(_ choice: TargetChoice, _ environment: [String: String] = [:]) -> CommandError? {
            do throws(CommandError) {
                _ = try choice.source(environment: environment, on: .init(folder: "/nonexistent", port: 1))
                return nil
            } catch {
                return error
            }
        }
        let neither = try #require(error(TargetChoice()))
        #expect("\(neither)".hasPrefix("it is not known which peers") && neither.exitCode == 64)
        for word in ["--config", "--peer", "PRODHA_CONFIG", "PRODHA_PEER"] { #expect("\(neither)".contains(word)) }
        #expect(error(TargetChoice(config: file, peer: "a:1"))?.description.contains("are both given") == true)
        let noPort = try #require(error(TargetChoice(peer: "localhost")))
        #expect(noPort.exitCode == 64 && "\(noPort)".contains("has no port"))
        #expect("\(try #require(error(TargetChoice(), ["PRODHA_PEER": "x"])))".hasPrefix("PRODHA_PEER: "))
        let absent = try #require(error(TargetChoice(config: "/nonexistent.json")))
        #expect(absent.exitCode == 78 && absent.findings?.count == 1)
        #expect(absent.document.json(.oneLine).contains("\"exit_code\": 78"))
    }
}

@Suite struct NeighbourTests {
    @Test func anUnlistedMemberIsNotAMembershipChange() {
        let region = RegionView(
            checking: RegionStatus(name: "east", reports: [PeerFixture.leader(1).report], quorumInFile: 2))
        #expect(region.peers.map(\.report.failure) == [nil, .notListed, .notListed])
        #expect(!region.notices.contains { $0.contains("have changed") })
    }

    @Test func aMissingOrInvalidAPIAddressIsNotCalled() throws {
        var status = PeerFixture.leader(1).status
        status.peers[0].api = nil
        status.peers[1].api = "nonsense"
        #expect(status.neighbours.map(\.id) == [2, 3])
        #expect(status.neighbours.map(\.api) == [nil, nil])
        #expect(status.neighbours.map(\.origin) == [.derived, .derived])
    }
}
