// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import HTTP
import Keys
import NIOCore
import NIOHTTP1
import Vocabulary

/// Makes signatures with one key, from a key file or through a keosd.
public protocol BlockSigner {
    var publicKey: PublicKey { get }
    /// Completes on the gate's loop. The error's description is a message for the operator.
    func sign(_ digest: Checksum256) -> EventLoopFuture<Signature>
}

/// Speaks the protocol of keosd's `sign_digest` with the local nodeos, and holds the keys. It turns requests into events
/// of `SignatureGate`, and carries out that gate's actions. Confined to one event loop.
package final class SigningPort {
    package private(set) var counters: StatusDocument.Signer
    private let eventLoop: any EventLoop
    private var signers: [any BlockSigner]
    private let keepsQueueOrder: () -> Bool
    private let report: (SignatureGate.Event) -> Void
    private var requests: UInt64 = 0
    /// By number. A request keeps its signer across a reload.
    private var open: [UInt64: (signer: (any BlockSigner)?, response: EventLoopPromise<Response>)] = [:]
    private var isStopped = false

    /// - Parameter keepsQueueOrder: see `SignatureGate.Event.signed`.
    package init(
        eventLoop: any EventLoop, signers: [any BlockSigner], keepsQueueOrder: @escaping () -> Bool,
        report: @escaping (SignatureGate.Event) -> Void
    ) {
        (self.eventLoop, self.signers, self.keepsQueueOrder, self.report) = (
            eventLoop, signers, keepsQueueOrder, report
        )
        counters = .init(publicKeys: signers.map(\.publicKey.description))
    }

    package func setSigners(_ signers: [any BlockSigner]) {
        self.signers = signers
        let listed = StatusDocument.Signer(publicKeys: signers.map(\.publicKey.description))
        (counters.publicKey, counters.publicKeys) = (listed.publicKey, listed.publicKeys)
        report(.keysChanged(signers.map(\.publicKey)))
    }

    /// Answers a request for `/v1/wallet/sign_digest`.
    package func answer(_ http: Request) -> EventLoopFuture<Response> {
        eventLoop.preconditionInEventLoop()
        guard !isStopped else { return eventLoop.makeSucceededFuture(refusalAfterStop()) }
        guard let call = SignDigestCall(http.body.readableBytesView) else {
            counters.malformed += 1
            return eventLoop.makeSucceededFuture(
                refusal(400, name: "malformed_request", "expected [\"<64 hexadecimal digits>\",\"<public key>\"]"))
        }
        requests += 1
        let request = SigningRequest(
            number: requests, digest: call.digest, key: call.publicKey, connection: http.connection)
        let response = eventLoop.makePromise(of: Response.self)
        open[request.number] = (signers.first { $0.publicKey == request.key }, response)
        report(.requested(request))
        http.over?.assumeIsolated().whenComplete { [weak self] _ in
            if self?.open[request.number] != nil { self?.report(.abandoned(request)) }
        }
        return response.futureResult
    }

    package func sign(_ request: SigningRequest) {
        guard let signer = open[request.number]?.signer else {
            return report(.failed(request, reason: "nodeos.signer has no key \(request.key)"))
        }
        signer.sign(request.digest).hop(to: eventLoop).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let signature): report(.signed(request, signature, keepsQueueOrder: keepsQueueOrder()))
            case .failure(let error): report(.failed(request, reason: "\(error)"))
            }
        }
    }

    package func respond(to request: SigningRequest, with response: SigningResponse) {
        var http: Response
        switch response {
        case .signed(let signature), .repeated(let signature):
            if case .signed = response { counters.signed += 1 } else { counters.repeated += 1 }
            http = .json(.created, Array("\"\(signature.text)\"".utf8))
        case .refused(let reason): http = refusal(500, name: reason.name, "prodha does not sign: \(reason.name)")
        case .signerFailed(let reason): http = refusal(500, name: "signer_failed", reason)
        case .wrongKey:
            http = refusal(
                500, name: "wrong_key",
                "this gate signs for \(counters.publicKeys.joined(separator: " and ")), not for \(request.key): compare"
                    + " nodeos's signature-provider with nodeos.signer")
        }
        http.closesConnection = response.closesConnection
        open.removeValue(forKey: request.number)?.response.succeed(http)
    }

    /// The gate decides nothing any more, so all requests are refused.
    package func stop() {
        isStopped = true
        while let (_, request) = open.popFirst() { request.response.succeed(refusalAfterStop()) }
    }

    private func refusalAfterStop() -> Response {
        let name = SigningObstacle(.shuttingDown).name
        var response = refusal(500, name: name, "prodha does not sign: \(name)")
        response.closesConnection = true
        return response
    }

    /// Counts a request that was refused before it reached this port.
    package func countRefusal(_ reason: String) { counters.refused[reason, default: 0] += 1 }

    package func countUnusedSignature() { counters.unused += 1 }

    /// An error in nodeos's own format. nodeos writes the text to its log.
    private func refusal(_ code: Int, name: String, _ what: String) -> Response {
        counters.refused[name, default: 0] += 1
        let what = String(what.unicodeScalars.filter { $0 != "\"" && $0 != "\\" && $0.value >= 32 && $0.value != 127 })
        let error = #"{"code":1,"name":"\#(name)","what":"\#(what)","details":[]}"#
        let text = #"{"code":\#(code),"message":"Internal Service Error","error":\#(error)}"#
        return .json(code == 400 ? .badRequest : .internalServerError, Array(text.utf8))
    }
}

/// `["<64 hexadecimal digits>","<public key>"]`, as nodeos sends it. Spaces between the parts are permitted.
struct SignDigestCall {
    var digest: Checksum256
    var publicKey: PublicKey

    /// Longest body, in bytes. nodeos sends less.
    static let longest = 512

    init?(_ body: some Collection<UInt8>) {
        guard body.count <= Self.longest else { return nil }
        var texts: [String] = []
        do throws(InvalidJSON) {
            var scanner = JSONScanner(Array(body))
            try scanner.array { scanner, _ throws(InvalidJSON) in
                texts.append(String(decoding: try scanner.plainString(), as: UTF8.self))
            }
            try scanner.end()
        } catch {
            return nil
        }
        guard texts.count == 2, let digest = Checksum256(hex: texts[0]), let key = try? PublicKey(text: texts[1])
        else { return nil }
        (self.digest, publicKey) = (digest, key)
    }
}
