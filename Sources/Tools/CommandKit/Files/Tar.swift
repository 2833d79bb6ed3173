// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CZlib
import Glibc
import POSIX
import Vocabulary

/// Writes POSIX.1-1988 ustar archives, which every tar reads. Supports only regular files and directories.
package enum Tar {
    private static let blockSize = 512
    private static let longestName = 100
    private static let longestPrefix = 155

    /// The mode of a file, and its owner when root unpacks it.
    package struct Access: Hashable, Sendable {
        package var mode: String
        package var owner: String

        /// Private to the user who unpacks it.
        package static let unpacker = Access(mode: "0000600", owner: "")
        package static let everybody = Access(mode: "0000644", owner: "root")
        /// The user that `prodha run` runs as.
        package static let daemon = Access(mode: "0000600", owner: "prodha")
        package static let folder = Access(mode: "0000755", owner: "root")
    }

    package struct Entry {
        package var name: String
        package var bytes: [UInt8]
        package var access: Access

        package init(name: String, bytes: [UInt8], access: Access) {
            (self.name, self.bytes, self.access) = (name, bytes, access)
        }
    }

    /// Every name must fit into a header.
    package static func archive(_ entries: [Entry], modified: Int64) -> [UInt8] {
        var archive: [UInt8] = []
        for entry in entries {
            guard
                let header = header(name: entry.name, size: entry.bytes.count, modified: modified, access: entry.access)
            else {
                preconditionFailure("tar has no room for the name \(entry.name)")
            }
            archive += header + entry.bytes
            archive += repeatElement(0, count: (blockSize - archive.count % blockSize) % blockSize)
        }
        archive += repeatElement(0, count: 2 * blockSize)
        return archive
    }

    /// Returns nil if the name or the size does not fit the format.
    /// - Parameters:
    ///   - name: a relative ASCII path. A directory's ends with a slash.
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
        put(rest, longestName)  // name
        put(access.mode.utf8, 8)  // mode
        put("0000000".utf8, 8)  // uid
        put("0000000".utf8, 8)  // gid
        put(size, 12)  // size
        put(octal(max(0, modified), digits: 11) ?? [], 12)  // mtime
        put("        ".utf8, 8)  // checksum
        put((name.hasSuffix("/") ? "5" : "0").utf8, 1)  // type: directory or file
        put([], longestName)  // link name
        put("ustar\0".utf8, 6)  // magic
        put("00".utf8, 2)  // version
        put(access.owner.utf8, 32)  // user name
        put(access.owner.utf8, 32)  // group name
        put("0000000".utf8, 8)  // device major
        put("0000000".utf8, 8)  // device minor
        put(prefix, longestPrefix)  // name prefix
        put([], blockSize - header.count)  // padding
        // The checksum is computed with spaces in its own field.
        let sum = header.reduce(Int64(0)) { $0 + Int64($1) }
        header.replaceSubrange(148..<156, with: (octal(sum, digits: 6) ?? []) + [0, UInt8(ascii: " ")])
        return header
    }

    /// Reads what `archive` has written. Nil for anything else.
    package static func entries(of archive: [UInt8]) -> [Entry]? {
        var entries: [Entry] = []
        var start = 0
        func text(_ offset: Int, _ width: Int) -> String {
            String(decoding: archive[(start + offset)...].prefix(width).prefix { $0 != 0 }, as: UTF8.self)
        }
        while start + blockSize <= archive.count {
            let name = text(0, longestName)
            if name.isEmpty { return entries }
            guard let size = Int(text(124, 12), radix: 8), (0...archive.count - start - blockSize).contains(size),
                text(345, longestPrefix).isEmpty
            else { return nil }
            let access = Access(mode: text(100, 8), owner: text(265, 32))
            start += blockSize
            entries.append(Entry(name: name, bytes: Array(archive[start..<start + size]), access: access))
            start += (size + blockSize - 1) / blockSize * blockSize
        }
        return nil
    }

    private static func octal(_ number: Int64, digits: Int) -> [UInt8]? {
        let text = Array(padded(number, digits, radix: 8).utf8)
        return text.count == digits ? text : nil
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

extension NewFile {
    package static func write(_ path: String, gzipping bytes: [UInt8]) throws(CommandError) {
        try create(path) { descriptor throws(SystemError) in
            // zlib closes the descriptor that it is given.
            guard let file = gzdopen(dup(descriptor), "wb") else { throw SystemError(number: ENOMEM) }
            var failure = gzwrite(file, bytes, UInt32(bytes.count)) == bytes.count ? 0 : errno
            if gzclose(file) != Z_OK, failure == 0 { failure = errno }
            if failure != 0 { throw SystemError(number: failure) }
        }
    }
}
