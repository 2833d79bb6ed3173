// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import POSIX
import Vocabulary

/// Where the folders and files of a container are on the machine.
struct ContainerMounts: Hashable, Sendable, Codable {
    struct Mount: Hashable, Sendable, Codable {
        /// As the container sees it.
        var target: String
        /// On the machine. Nil if it is not known, or not there, like a container's tmpfs.
        var source: String?
        /// A new container gets the same content.
        var isKept: Bool
    }

    /// A later one covers an earlier one with the same target.
    var mounts: [Mount] = []

    private func mount(of path: String) -> Mount? {
        mounts.reversed().filter { path.isWithin($0.target) }.max { $0.target.count < $1.target.count }
    }

    /// Nil unless it is in a mount whose source is known.
    func pathOnMachine(_ path: String) -> String? {
        guard let path = path.resolved(in: nil), let mount = mount(of: path), let source = mount.source else {
            return nil
        }
        return "\(source)/\(path.dropFirst(mount.target.count))".resolved(in: nil)
    }

    /// The container's path to which a symbolic link leads, or else `path` itself. On the machine, the link would lead
    /// elsewhere. Call this only on the container's machine.
    func followingLink(_ path: String) -> String {
        let link = pathOnMachine(path).flatMap { try? FileManager.default.destinationOfSymbolicLink(atPath: $0) }
        return link?.resolved(in: path.parentFolder) ?? path
    }

    func keeps(_ path: String) -> Bool { path.resolved(in: nil).flatMap(mount(of:))?.isKept ?? false }

    /// The source of a file that is mounted by itself.
    func source(ofFile path: String) -> String? { mounts.last { $0.target == path.resolved(in: nil) }?.source }
}

extension ContainerMounts {
    /// A line of `mountinfo`, as in proc_pid_mountinfo(5).
    private struct Line {
        var device: Substring
        /// The folder of the file system that is mounted.
        var root: String
        var target: String
        var isDeleted: Bool

        init?(_ text: Substring) {
            let fields = text.split(separator: " ")
            guard fields.count > 4 else { return nil }
            func path(_ field: Substring) -> String {
                String(field).replacing(/\\([0-7]{3})/) { String(Unicode.Scalar(UInt8($0.1, radix: 8) ?? 0)) }
            }
            let mark = "//deleted"
            (device, target, isDeleted) = (fields[2], path(fields[4]), fields[3].hasSuffix(mark))
            root = path(fields[3].dropLast(isDeleted ? mark.count : 0))
        }
    }

    /// From the `mountinfo` of a process in the container, and that of the machine.
    /// - Parameter isSame: whether a path of the machine leads to a path of the container. Another mount may cover it.
    init(table: String, ofMachine: String, isSame: (_ source: String, _ target: String) -> Bool) {
        let outer = ofMachine.split(separator: "\n").compactMap(Line.init).sorted { $0.root.count < $1.root.count }
        // The machine has the container's root as a mount, too, but only for as long as that container exists.
        let inner = table.split(separator: "\n").compactMap(Line.init).filter { line in
            line.target != "/" && !["/proc", "/sys"].contains(where: line.target.isWithin)
        }
        self.init()
        for line in inner {
            let sources = outer.filter { $0.device == line.device && line.root.isWithin($0.root) }.compactMap {
                "\($0.target)/\(line.root.dropFirst($0.root.count))".resolved(in: nil)
            }
            let source = sources.first { line.isDeleted || isSame($0, line.target) }
            // An image can declare a volume without a name. Each new container gets an empty one.
            let isKept = source.map { !$0.contains(/\/volumes\/[0-9a-f]{64}\/_data/) } ?? false
            mounts.append(Mount(target: line.target, source: source, isKept: isKept))
        }
    }
}
