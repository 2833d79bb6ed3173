// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import Vocabulary

/// A replicated log that `prodha bench` can measure: how to start it and how to talk to it.
protocol BenchProgram {
    var name: String { get }
    /// A request whose response is an endless stream of events.
    var eventsRequest: [UInt8] { get }
    /// Writes the files that a member needs, and returns its command line.
    func setUp(_ member: LocalPeer, of members: [LocalPeer], dataDirectory: String) throws -> [String]
    /// Whether the member accepts commits now.
    func isLeader(_ member: LocalPeer) -> Bool
    /// The member's term and commit index; nil if it does not answer.
    func progress(of member: LocalPeer) -> (term: UInt64, commits: UInt64)?
    /// Builds a request that commits an entry of `bytes` bytes.
    mutating func makeRequest(bytes: Int, after block: BlockID?) throws -> BenchRequest
    func outcome(_ answer: PlainHTTP.Answer) throws -> BenchRequest.Outcome
}

struct BenchRequest {
    enum Outcome {
        case committed
        /// The request must be sent again, because an earlier block has not arrived yet.
        case retry
        case notLeader
    }

    var bytes: [UInt8]
    /// The block in the request, on which the next one is built.
    var block: BlockID?
}

extension LocalPeer {
    /// Returns the body of a successful response, or nil.
    fileprivate func call(_ method: String, _ path: String, body: [UInt8]? = nil) -> [UInt8]? {
        let answer = try? PlainHTTP.call(method, path, port: apiPort, body: body, within: .seconds(1))
        return answer?.status == 200 ? answer?.body : nil
    }
}

/// prodha, which commits a chain of blocks.
struct ProdhaProgram: BenchProgram {
    let name: String
    let file: String
    let snapshotDistance: Int?
    var slot: UInt32 = 1_000_000

    func setUp(_ member: LocalPeer, of members: [LocalPeer], dataDirectory: String) throws -> [String] {
        var keys: [String: JSONValue] = [
            "is_active_raft_cluster": true, "leader_election_quorum_size": .integer(Int64(members.count / 2 + 1)),
            "peers": .array(members.map { .object($0.entry) }),
        ]
        if let snapshotDistance { keys["snapshot_distance"] = .integer(Int64(snapshotDistance)) }
        try JSONValue.object(keys).write(to: dataDirectory + ".json")
        return [
            file, "run", "--config", dataDirectory + ".json", "--self", "\(member.id)", "--data-dir", dataDirectory,
        ]
    }

    func isLeader(_ member: LocalPeer) -> Bool {
        member.call("GET", Endpoints.canProduce.path).flatMap { try? CanProduceDocument(json: $0) }?.canProduce == true
    }

    func progress(of member: LocalPeer) -> (term: UInt64, commits: UInt64)? {
        let status = member.call("GET", Endpoints.status.path).flatMap { try? StatusDocument(json: $0) }
        return status.map { ($0.raft.term, $0.raft.commitIndex) }
    }

    mutating func makeRequest(bytes: Int, after previous: BlockID?) throws -> BenchRequest {
        slot += 1
        let builder = BlockBuilder(
            previous: previous ?? .genesis, timestamp: BlockTimestamp(slot: slot), producer: try Name("prodhabench"))
        let block = try builder.build(paddedTo: bytes)
        let request = PlainHTTP.request(
            "POST", Endpoints.commitBlock.path, headers: [("Content-Type", "application/octet-stream")], body: block)
        return BenchRequest(bytes: request, block: try BlockHeader(parsingPrefixOf: block).id)
    }

    func outcome(_ answer: PlainHTTP.Answer) throws -> BenchRequest.Outcome {
        if answer.status == 200 { return .committed }
        guard let document = try? ErrorDocument(json: answer.body) else {
            throw LabError("a block was answered with status \(answer.status)")
        }
        switch CommitBlockReason(rawValue: document.error.name) {
        case .unlinkable, .overloaded: return .retry
        case .notLeader, .noQuorum, .leaseExpired, .leaseWait, .termNotApplied, .draining, .shuttingDown,
            .leadershipLost:
            return .notLeader
        default: throw LabError("a block was refused: \(document.error.name)")
        }
    }

    var eventsRequest: [UInt8] { PlainHTTP.request("GET", Endpoints.events.path) }
}

/// etcd, which commits values through its JSON gateway.
struct EtcdProgram: BenchProgram {
    let name = "etcd"
    let file: String
    var count = 0
    var value = (bytes: 0, text: "")

    func setUp(_ member: LocalPeer, of members: [LocalPeer], dataDirectory: String) -> [String] {
        let all = members.map { "m\($0.id)=http://127.0.0.1:\($0.linkPort)" }.joined(separator: ",")
        let link = "http://127.0.0.1:\(member.linkPort)"
        let clients = "http://127.0.0.1:\(member.apiPort)"
        return [
            file, "--name", "m\(member.id)", "--data-dir", dataDirectory, "--listen-peer-urls", link,
            "--initial-advertise-peer-urls", link, "--listen-client-urls", clients, "--advertise-client-urls", clients,
            "--initial-cluster", all, "--logger", "zap", "--log-level", "error",
        ]
    }

    private func post(_ path: String, _ body: String) -> [UInt8] {
        PlainHTTP.request("POST", path, headers: [("Content-Type", "application/json")], body: Array(body.utf8))
    }

    /// etcd writes numbers as JSON strings.
    private func status(_ member: LocalPeer) -> JSONValue? {
        member.call("POST", "/v3/maintenance/status", body: Array("{}".utf8)).flatMap { JSONValue.parse($0) }
    }

    func isLeader(_ member: LocalPeer) -> Bool {
        guard let status = status(member), let leader = status["leader"]?.text else { return false }
        return leader == status["header"]?["member_id"]?.text
    }

    func progress(of member: LocalPeer) -> (term: UInt64, commits: UInt64)? {
        let status = status(member)
        guard let term = status?["raftTerm"]?.text, let index = status?["raftAppliedIndex"]?.text else { return nil }
        return (UInt64(term) ?? 0, UInt64(index) ?? 0)
    }

    mutating func makeRequest(bytes: Int, after _: BlockID?) -> BenchRequest {
        count += 1
        // Base64 of zeros, since only the length matters, and one of 1000 keys.
        if value.bytes != bytes { value = (bytes, String(repeating: "AAAA", count: bytes / 3)) }
        let key = "AAAAAAAAAAAAA" + "\(1000 + count % 1000)".dropFirst()
        return BenchRequest(bytes: post("/v3/kv/put", #"{"key":"\#(key)","value":"\#(value.text)"}"#))
    }

    func outcome(_ answer: PlainHTTP.Answer) throws -> BenchRequest.Outcome {
        switch answer.status {
        case 200: return .committed
        // There is no leader, or it changed during the request.
        case 408, 500, 503, 504: return .notLeader
        default: throw LabError("etcd answered with status \(answer.status)")
        }
    }

    var eventsRequest: [UInt8] {
        post("/v3/watch", #"{"create_request":{"key":"AA==","range_end":"AA=="}}"#)
    }
}
