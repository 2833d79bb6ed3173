// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import Keys
import POSIX
import Vocabulary

/// A finalizer key, with the proof of possession that the chain wants for it.
struct FinalizerKeyPair: Sendable {
    var publicKey: String
    var privateKey: String
    var proof: String

    /// The value of `signature-provider`.
    var provider: String { "\(publicKey)=KEY:\(privateKey)" }
}

/// Makes finalizer keys with the tool that comes with Spring's nodeos. prodha has no BLS arithmetic of its own.
struct SpringUtil {
    private static let timeout = Duration.seconds(30)
    /// In bytes, for its input and its output. A pipe holds that much without a reader.
    private static let longestText = 4096

    var program = "spring-util"
    /// Runs it on another machine, with these arguments and this input. Returns its output, or nil if it fails.
    var elsewhere: ((_ arguments: [String], _ input: String) -> String?)?

    /// Makes a new key, or the proof for an existing one. That goes through a pipe, since anybody can see a command line.
    func key(for existing: String? = nil) throws(PlainError) -> FinalizerKeyPair {
        let arguments = existing == nil ? ["key", "--to-console"] : ["pop", "--file", "/dev/stdin"]
        let words = try run(["bls", "create"] + arguments, input: existing ?? "").split(whereSeparator: \.isWhitespace)
        func word(_ prefix: String) -> String? { words.first { $0.hasPrefix(prefix) }.map(String.init) }
        guard let publicKey = word("PUB_BLS_").flatMap(FinalizerKey.init(text:)), let proof = word("SIG_BLS_"),
            let privateKey = existing ?? word("PVT_BLS_")
        else { throw PlainError("\(program) has printed no finalizer key") }
        return FinalizerKeyPair(publicKey: publicKey.description, privateKey: privateKey, proof: proof)
    }

    private func run(_ arguments: [String], input text: String) throws(PlainError) -> String {
        if let output = elsewhere?(arguments, text) { return output }
        let (child, output): (Child, CapturedOutput)
        do throws(SystemError) {
            output = try CapturedOutput(maxBytes: Self.longestText)
            let input = try makePipe()
            defer { for end in [input.read, input.write] { close(end) } }
            try writeAll(Array(text.utf8.prefix(Self.longestText)), to: input.write)
            child = try spawn(
                [program] + arguments, environment: Invocation.current.environment, isolation: .none,
                input: .descriptor(input.read), output: output.stream)
        } catch {
            throw PlainError("cannot run \(program): \(error)")
        }
        let ending = child.wait(until: .now + Self.timeout, reading: output)
        if ending == nil {
            kill(child.id, SIGKILL)
            child.wait()
        }
        // Its message is left out, because it could quote a key.
        guard ending == .exit(0) || ending == .unknown else {
            throw PlainError("\(program) \(arguments.joined(separator: " ")) has failed")
        }
        return output.text
    }
}
