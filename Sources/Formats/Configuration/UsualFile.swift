// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// The configuration file that is used when none is named: the one of the systemd unit.
public enum UsualFile {
    public static let folder = "/etc/prodha"
    public static var places: String { files(in: folder).joined(separator: " or ") }

    private static func files(in folder: String) -> [String] { ["\(folder)/group.yaml", "\(folder)/group.json"] }

    /// The folder of a group that has a name, which lets a machine serve several chains.
    public static func groupFolder(_ name: String?) -> String { name.map { "\(folder)/\($0)" } ?? folder }

    /// A group's name is also the instance of the systemd unit, so it must not look like a peer's id. The folder `tls`
    /// belongs to the group without a name.
    public static func isGroupName(_ name: String) -> Bool {
        name.first?.isLetter == true && name.utf8.count <= 32 && name != "tls"
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber) || $0 == "-" }
    }

    /// Whether the systemd unit runs with this file, for a group with or without a name.
    public static func isUsual(_ file: String) -> Bool {
        (files(in: folder) + files(in: groupFolder(groupName(of: file)))).contains(file)
    }

    /// The systemd unit that runs a peer with this file.
    public static func service(of file: String, peer: Int) -> String {
        "prodha@" + (groupName(of: file) ?? "\(peer)")
    }

    /// Nil unless the file lies in the folder of a group that has a name.
    private static func groupName(of file: String) -> String? {
        let name: String = file.parentFolder.lastPathPart
        return isGroupName(name) && file.hasPrefix(groupFolder(name) + "/") ? name : nil
    }

    /// Both files exist.
    public struct Ambiguous: Error, Hashable, Sendable, CustomStringConvertible {
        public let description: String
    }

    /// Why `find` may have overlooked a file.
    public static func denial(in folder: String = folder) -> DeniedRead? {
        DeniedRead(firstOf: [folder] + files(in: folder))
    }

    /// Nil: there is no file that this user may read. Ask `denial` before saying that there is none.
    public static func find(in folder: String = folder) throws(Ambiguous) -> String? {
        let files = files(in: folder).filter { access($0, F_OK) == 0 }
        guard files.count < 2 else {
            throw Ambiguous(
                description: "\(files.joined(separator: " and ")) are both there: remove one, or name one with --config"
            )
        }
        return files.first { access($0, R_OK) == 0 }
    }
}
