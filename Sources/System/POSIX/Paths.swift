// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import SystemPackage

/// Paths as text. Nothing here looks at a disk, because a path may be of another machine.
extension String {
    public var lastPathPart: String { FilePath(self).lastComponent?.string ?? "" }

    /// `.` for a name without a folder.
    public var parentFolder: String {
        let parent: FilePath = FilePath(self).removingLastComponent()
        return parent.isEmpty ? "." : parent.string
    }

    public func isWithin(_ folder: String) -> Bool {
        FilePath(self).isAbsolute && FilePath(self).components.starts(with: FilePath(folder).components)
    }

    /// The absolute path, without `.` and `..`. Nil if it is relative to an unknown folder.
    public func resolved(in folder: String?) -> String? {
        guard FilePath(self).isAbsolute || folder != nil else { return nil }
        return FilePath("/").pushing(FilePath(folder ?? "")).pushing(FilePath(self)).lexicallyNormalized().string
    }

    /// The path as a program in `folder` would open it. `..` stays, because the part before it may be a link.
    public func opened(in folder: String) -> String {
        var path: FilePath = FilePath(folder).pushing(FilePath(self))
        path.components.removeAll { $0.kind == .currentDirectory }
        return path.string
    }
}

/// The names in a folder, sorted. Empty if it cannot be read.
public func fileNames(in folder: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
}
