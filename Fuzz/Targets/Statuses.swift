// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import NIOCore
import NIOHTTP1
import Vocabulary

@testable import HTTP
@testable import Operations

extension Target {
    /// A choice of the HTTP status and of the form, then the body of an answer to `status`: read, judged and shown.
    static let statusAnswers = Target("status-answers", maxBytes: 16 << 10) { bytes in
        var input = Input(bytes)
        let choice = input.byte()
        let unnamed = HTTPResponseStatus.custom(code: 599, reasonPhrase: "")
        let statuses: [HTTPResponseStatus] = [.ok, .serviceUnavailable, .notFound, unnamed]
        let status = choice < 128 ? .ok : statuses[Int(choice) / 4 % 4]
        let answer = HTTPAnswer(status: status, headers: [:], body: ByteBuffer(bytes: input.rest))
        let target = PeerTarget(region: nil, id: nil, api: nil, origin: .given)
        show(report(answer, from: target), choice % 4)
    }
}

private func report(_ answer: HTTPAnswer, from target: PeerTarget) -> [StatusReply] {
    do throws(PeerFailure) {
        let status = try ClusterClient.status(in: answer, from: target)
        check(status.schemaVersion == .current, "version \(status.schemaVersion)")
        var target = target
        target.region = status.peer.region
        target.id = status.peer.id
        let at = UTCInstant(unixMilliseconds: 1_790_000_000_000)
        let others = status.neighbours
        check(others.count <= ClusterView.maxReported, "\(others.count) peers by hearsay")
        return [StatusReply(target: target, outcome: .success(PeerAnswer(status: status, at: at, roundTrip: 3)))]
            + others.map { StatusReply(target: $0, outcome: .failure(.refused)) }
    } catch {
        return [StatusReply(target: target, outcome: .failure(error))]
    }
}

/// - Parameter choice: of the form; one at a time, since each takes long.
private func show(_ reports: [StatusReply], _ choice: UInt8) {
    let view = ClusterView(Inspection(reports: reports, quorumInFile: ["east": 2]))
    checkNoControls(view.verdict.rawValue)
    switch choice {
    case 0, 1:
        let width = choice == 0 ? 20 : 80
        for line in StatusScreen(width: width).lines(view) {
            checkNoControls(line)
            check(
                line.count <= width || hasLongerWord(line, than: width), "\(line.count) characters in \(width): \(line)"
            )
        }
    case 2:
        checkNoControls(view.tsv, except: "\t\n")
        let rows = view.tsv.split(separator: "\n")
        let fields = rows.map { $0.split(separator: "\t", omittingEmptySubsequences: false).count }
        check(Set(fields).count == 1 && fields.count == 1 + reports.count, "fields in the rows: \(fields)")
    default:
        let json = view.document.json(.oneLine)
        check((try? Anything(json: json)) != nil, "not JSON: \(json)")
        for scalar in view.document.yaml().unicodeScalars {
            check(scalar == "\n" || scalar.properties.generalCategory != .control, "U+\(scalar.value) in YAML")
        }
    }
}

/// Such a word stays whole, because the operator may copy it. So does a quoted one, and the backslash that continues a command.
private func hasLongerWord(_ line: String, than width: Int) -> Bool {
    let continuation = line.hasSuffix(" \\") ? 2 : 0
    let room = width - continuation
    return wrapped(String(line.dropLast(continuation)), width: room).contains { $0.count > room }
}

private struct Anything: Document {
    var value: JSONValue

    init(from decoder: any Decoder) throws { value = try JSONValue(from: decoder) }

    func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }
}
