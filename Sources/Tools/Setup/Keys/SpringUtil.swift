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
struct SpringUtil: Sendable {
    private static let timeout = Duration.seconds(30)
    /// In bytes, for its input and its output. A pipe holds that much without a reader.
    private static let longestText = 4096

    var program = "spring-util"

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
        var (input, output): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        defer { for end in input + output where end >= 0 { close(end) } }
        let bytes = Array(text.utf8.prefix(Self.longestText))
        guard pipe(&input) == 0, pipe(&output) == 0, write(input[1], bytes, bytes.count) == bytes.count,
            close(input.removeLast()) == 0, fcntl(output[0], F_SETFL, O_NONBLOCK) == 0
        else { throw PlainError("cannot run \(program): \(errorText())") }
        let child: pid_t
        do {
            child = try spawn(
                [program] + arguments, environment: Invocation.current.environment, isolation: .none,
                input: .descriptor(input[0]), output: .descriptor(output[1]))
        } catch {
            throw PlainError("cannot run \(program): \(error)")
        }
        let deadline = ContinuousClock.now + Self.timeout
        var status: Int32 = 0
        while waitpid(child, &status, WNOHANG) == 0 {
            if ContinuousClock.now > deadline { kill(child, SIGKILL) }
            usleep(2000)
        }
        // Its message is left out, because it could quote a key.
        guard status == 0 else { throw PlainError("\(program) \(arguments.joined(separator: " ")) has failed") }
        var answer = [UInt8](repeating: 0, count: Self.longestText)
        let count = read(output[0], &answer, answer.count)
        return String(decoding: answer.prefix(max(count, 0)), as: UTF8.self)
    }
}
