// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Keys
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
    var program = "spring-util"
    /// Runs a command with this input, here or on another machine. Returns its output, or nil if it fails.
    var run: (ShellCommand, _ input: String) -> String? = { try? MachineShell.ask($0, input: $1) }

    /// Makes a new key, or the proof for an existing one. That goes through a pipe, since anybody can see a command line.
    func key(for existing: String? = nil) throws(PlainError) -> FinalizerKeyPair {
        let arguments: ShellCommand = existing == nil ? "key --to-console" : "pop --file /dev/stdin"
        // It opens its input anew, which is not possible with the socket of an ssh server. Its errors could quote a key.
        guard let output = run("cat | \(program) bls create \(arguments) 2> /dev/null", existing ?? "") else {
            throw PlainError("cannot run \(program), or it has failed")
        }
        let words: [Substring] = output.split(whereSeparator: \.isWhitespace)
        func word(_ prefix: String) -> String? { words.first { $0.hasPrefix(prefix) }.map(String.init) }
        guard let publicKey = word("PUB_BLS_").flatMap(FinalizerKey.init(text:)), let proof = word("SIG_BLS_"),
            let privateKey = existing ?? word("PVT_BLS_")
        else { throw PlainError("\(program) has printed no finalizer key") }
        return FinalizerKeyPair(publicKey: publicKey.description, privateKey: privateKey, proof: proof)
    }

}
