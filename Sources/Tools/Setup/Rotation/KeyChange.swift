// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Keys
import Vocabulary

/// A signing key that the operator adds.
public struct AddedKey: Sendable {
    let publicKey: PublicKey
    /// Nil if a keosd has the private key.
    let privateText: String?

    /// The same on every machine and in every archive.
    var fileName: String { "bp-\(publicKey.description.suffix(8)).key" }
    var fileContent: [UInt8]? { privateText.map { Array("\($0)\n".utf8) } }

    init(_ key: NewKey) { (publicKey, privateText) = (key.publicKey, key.privateText) }

    /// - Parameter argument: a public key, or a file with one private key, alone or as `cleos create key` writes it.
    public init(_ argument: String) throws(CommandError) {
        if let key = try Self.publicKey(in: argument) {
            (publicKey, privateText) = (key, nil)
            return
        }
        let lines = try InputFile(reading: argument).text.split(whereSeparator: \.isNewline)
        let words = lines.flatMap { $0.prefix { $0 != "#" }.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }
        let keys = words.compactMap { word in (try? PrivateKey(text: word)).map { ($0.publicKey, String(word)) } }
        guard let first = keys.first, keys.allSatisfy({ $0.0 == first.0 }) else {
            throw .badConfiguration(
                "\(argument) has \(keys.isEmpty ? "no" : "more than one") valid private key; write one, 5... or PVT_K1_..."
            )
        }
        (publicKey, privateText) = first
    }

    /// Nil if the argument is the name of a file.
    static func publicKey(in argument: String) throws(CommandError) -> PublicKey? {
        guard !Scrubber.isPrivateKey(argument) else {
            throw .usage("every user can see a command line, so give a file with the private key")
        }
        return argument.wholeMatch(of: /(EOS|PUB_)\w{40,}/) == nil ? nil : try KeyChange.publicKeys([argument])[0]
    }
}

/// One half of a rotation of the signing key, as a change of text. Machines and archives use the same, so their files stay
/// equal.
enum KeyChange {
    case add(AddedKey)
    /// All other keys are removed.
    case keep([PublicKey])

    typealias Key = NodeosSettings.Signer.Key

    static func publicKeys(_ texts: [String]) throws(CommandError) -> [PublicKey] {
        try texts.map { text throws(CommandError) in
            do { return try PublicKey(text: text) } catch {
                throw .usage("\(Scrubber.quotable(text)) is no public key: \(error)")
            }
        }
    }

    /// The keys of a signature gate afterwards.
    /// - Parameters:
    ///   - owner: whose keys they are, for messages.
    ///   - folder: where the file of a new key goes.
    func applied(to keys: [Key], of owner: String, in folder: String) throws(CommandError) -> [Key] {
        switch self {
        case .add(let new) where keys.contains { $0.publicKey == new.publicKey }: return keys
        case .add(let new):
            let keosd = keys.map(\.source).first { if case .keosd = $0 { true } else { false } }
            guard let source = new.privateText == nil ? keosd : .file("\(folder)/\(new.fileName)") else {
                throw .usage("\(owner) uses no keosd, so give a file with the private key")
            }
            return keys + [Key(publicKey: new.publicKey, source: source)]
        case .keep(let kept):
            let left = keys.filter { kept.contains($0.publicKey) }
            guard !left.isEmpty else {
                throw .refused(
                    .keyNeeded,
                    "\(owner) has only \(keys.map(\.publicKey).listed), and would have no key left; add the new one first"
                )
            }
            return left
        }
    }

    /// A `config.ini` from before prodha afterwards, so that it remains a way back.
    /// - Parameter couldProduce: whether a nodeos with these keys is the producer. A backup may be harmless only because
    ///   the chain does not know its key, and would produce beside the producer if it got the new one.
    func applied(toPlain text: String, couldProduce: ([PublicKey]) -> Bool) -> String {
        var file = ProviderLines(text)
        switch self {
        case .add(let new):
            let keosd = file.providers.first { $0.type == "KEOSD" }.map { "KEOSD:\($0.data)" }
            guard couldProduce(file.keys), let source = new.privateText.map({ "KEY:\($0)" }) ?? keosd else { break }
            file.add(new.publicKey, from: source)
        case .keep(let kept): if file.keys.contains(where: kept.contains) { file.keep(kept) }
        }
        return file.text
    }
}

extension NodeosSettings.Signer.Key {
    var file: String? { if case .file(let path) = source { path } else { nil } }
}

extension [PublicKey] {
    var listed: String { enumeration(map(\.description)) }
}
