// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CZlib
import Glibc

/// The archive format that every tar reads: POSIX.1-1988 ustar, regular files and folders alone.
enum Tar {
    /// What comes behind the last file.
    static let end = [UInt8](repeating: 0, count: 2 * blockSize)

    private static let blockSize = 512
    private static let longestName = 100
    private static let longestPrefix = 155

    /// Whose a file is when root unpacks it, and who may read it.
    struct Access: Hashable, Sendable {
        var mode: String
        var owner: String

        /// Whoever unpacks it.
        static let unpacker = Access(mode: "0000600", owner: "")
        static let everybody = Access(mode: "0000644", owner: "root")
        /// The user that `prodha run` runs as.
        static let daemon = Access(mode: "0000600", owner: "prodha")
        static let folder = Access(mode: "0000755", owner: "root")
    }

    /// A file as it stands in an archive; its name must have room there.
    static func file(name: String, bytes: [UInt8], modified: Int64, access: Access = .unpacker) -> [[UInt8]] {
        guard let header = header(name: name, size: bytes.count, modified: modified, access: access) else {
            preconditionFailure("tar has no room for the name \(name)")
        }
        return [header, bytes, padding(size: bytes.count)]
    }

    /// What stands before a file's bytes.
    /// - Parameters:
    ///   - name: a relative path of ASCII, a folder's with a slash at its end; nil is returned for one that the format has no room for.
    ///   - modified: seconds since 1970.
    static func header(name: String, size: Int, modified: Int64, access: Access = .unpacker) -> [UInt8]? {
        guard let (prefix, rest) = split(Array(name.utf8)), let size = octal(Int64(size), digits: 11) else {
            return nil
        }
        var header: [UInt8] = []
        func put(_ bytes: some Collection<UInt8>, _ width: Int) {
            header += bytes
            header += [UInt8](repeating: 0, count: width - bytes.count)
        }
        put(rest, longestName)
        put(access.mode.utf8, 8)
        put("0000000".utf8, 8)
        put("0000000".utf8, 8)
        put(size, 12)
        put(octal(max(0, modified), digits: 11) ?? [], 12)
        put("        ".utf8, 8)
        put((name.hasSuffix("/") ? "5" : "0").utf8, 1)
        put([], longestName)
        put("ustar\0".utf8, 6)
        put("00".utf8, 2)
        put(access.owner.utf8, 32)
        put(access.owner.utf8, 32)
        put("0000000".utf8, 8)
        put("0000000".utf8, 8)
        put(prefix, longestPrefix)
        put([], blockSize - header.count)
        // Its own field counts as blanks.
        let sum = header.reduce(Int64(0)) { $0 + Int64($1) }
        header.replaceSubrange(148..<156, with: (octal(sum, digits: 6) ?? []) + [0, UInt8(ascii: " ")])
        return header
    }

    /// What stands behind a file's bytes.
    static func padding(size: Int) -> [UInt8] {
        [UInt8](repeating: 0, count: (blockSize - size % blockSize) % blockSize)
    }

    private static func octal(_ number: Int64, digits: Int) -> [UInt8]? {
        let text = Array(String(number, radix: 8).utf8)
        guard text.count <= digits else { return nil }
        return [UInt8](repeating: UInt8(ascii: "0"), count: digits - text.count) + text
    }

    /// A name that is too long is cut in two at a slash.
    private static func split(_ name: [UInt8]) -> (prefix: ArraySlice<UInt8>, rest: ArraySlice<UInt8>)? {
        guard !name.isEmpty else { return nil }
        if name.count <= longestName { return ([], name[...]) }
        let slash = name.indices.first { index in
            name[index] == UInt8(ascii: "/") && index > 0 && index <= longestPrefix
                && (1...longestName).contains(name.count - index - 1)
        }
        return slash.map { (name[..<$0], name[($0 + 1)...]) }
    }
}

/// Writes gzip files.
enum Gzip {
    /// - Parameter path: for messages.
    static func write(
        _ pieces: some Sequence<[UInt8]>, to descriptor: Int32, of path: String
    ) throws(CommandError) {
        // zlib closes the descriptor that it is given.
        guard let file = gzdopen(dup(descriptor), "wb") else { throw .cannotWrite(path, number: ENOMEM) }
        var failure: Int32 = 0
        for piece in pieces where failure == 0 && !piece.isEmpty {
            if gzwrite(file, piece, UInt32(piece.count)) != piece.count { failure = errno }
        }
        if gzclose(file) != Z_OK, failure == 0 { failure = errno }
        if failure != 0 { throw .cannotWrite(path, number: failure) }
    }
}
