// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import POSIX

/// One of the operator's files. It is read once, because it may be a pipe.
public struct InputFile: Hashable, Sendable, Codable {
    /// As the operator gave it. A relative path is taken for a copy.
    package var name: String
    package var text: String

    /// Its absolute path on this machine. Nil for a pipe.
    var path: String? {
        name.isWithin("/dev") || name.isWithin("/proc")
            ? nil : name.resolved(in: FileManager.default.currentDirectoryPath)
    }
}

extension InputFile {
    public init(reading name: String) throws(CommandError) {
        do { self.init(name: name, text: try NodeosConfigFile.text(of: name)) } catch {
            throw .badConfiguration("\(error)")
        }
    }
}

/// Nil if the file cannot be read.
package func contents(ofFile path: String) -> [UInt8]? {
    (try? Data(contentsOf: URL(filePath: path.literalPath))).map(Array.init)
}

extension String {
    /// `/home/NAME`, if the path is below that.
    var homeFolder: String? { hasPrefix("/home/") ? "/" + split(separator: "/").prefix(2).joined(separator: "/") : nil }
}
