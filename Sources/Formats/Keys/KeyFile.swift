// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A file with one private key on a line. Blank lines and lines that begin with `#` are ignored.
public enum KeyFile {
    /// Longest file, in bytes.
    public static let longest = 4096

    /// Reads the key from a file. Everything else that was read is wiped.
    public static func read(_ path: String) throws(KeyFileError) -> PrivateKey {
        let key: Result<PrivateKey, KeyFileError.Problem>
        do {
            key = try PrivateFile.withContents(of: path, longest: longest) { contents in
                Result { () throws(KeyFileError.Problem) in try Self.key(in: contents) }
            }
        } catch {
            throw KeyFileError(path, .file(error))
        }
        return try key.mapError { KeyFileError(path, $0) }.get()
    }

    static func key(in contents: UnsafeRawBufferPointer) throws(KeyFileError.Problem) -> PrivateKey {
        var found: PrivateKey?
        let lines = contents.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (number, line) in zip(1..., lines.map(trimmed)) {
            guard let first = line.first, first != UInt8(ascii: "#") else { continue }
            guard found == nil else { throw .secondLine(line: number) }
            do {
                found = try PrivateKey(utf8: line)
            } catch {
                throw .badKey(line: number, error)
            }
        }
        guard let found else { throw .noKey }
        return found
    }

    private static func trimmed(_ line: Slice<UnsafeRawBufferPointer>) -> Slice<UnsafeRawBufferPointer> {
        let isBlank = { " \t\r".utf8.contains($0) }
        return line.drop(while: isBlank).dropLast(line.reversed().prefix(while: isBlank).count)
    }
}

/// Why no key was read from a file. Never contains the file's content.
public struct KeyFileError: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Problem: Error, Hashable, Sendable {
        case file(PrivateFile.Problem)
        case noKey
        /// There is a second key. Lines count from 1.
        case secondLine(line: Int)
        case badKey(line: Int, InvalidKey)
    }

    public let path: String
    public let problem: Problem

    init(_ path: String, _ problem: Problem) {
        self.path = path
        self.problem = problem
    }

    public var description: String {
        let file = "key file \"\(path)\""
        return switch problem {
        case .file(let problem): "\(file): \(problem.description(of: path))"
        case .noKey: "\(file) has no key; write the private key (5... or PVT_K1_...) on a line of its own"
        case .secondLine(let line): "\(file), line \(line): there is a second key; leave one key in the file"
        case .badKey(let line, let problem): "\(file), line \(line): not a private key: \(problem)"
        }
    }
}
