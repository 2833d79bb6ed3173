// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// `Tests/prebuilt.py` appends this to a copy of a manifest. `prebuilt` has a library of the `reusedPackages`, then
// the flags that find their modules.

package.dependencies.removeAll {
    guard case .sourceControl(_, let address, _) = $0.kind else { return false }
    return reusedPackages.contains { address.hasSuffix("/\($0)") }
}
for target in package.targets where target.type != .system && target.type != .plugin {
    target.dependencies.removeAll {
        guard case .productItem(_, let name?, _, _) = $0 else { return false }
        return reusedPackages.contains(name)
    }
    target.swiftSettings = (target.swiftSettings ?? []) + [.unsafeFlags(Array(prebuilt.dropFirst()))]
    if target.type != .regular {
        target.linkerSettings = (target.linkerSettings ?? []) + [.unsafeFlags([prebuilt[0], "-lstdc++"])]
    }
}

// The simulator and the rehearsal spend little of their time in these, and optimizing them would take minutes.
let unoptimized = [
    "Sources/Formats/ChainFiles", "Sources/Formats/Configuration", "Sources/Core/Checks", "Sources/IO/HTTP",
    "Sources/IO/Transport", "Sources/Daemon/", "Sources/Tools/",
]
for target in package.targets where unoptimized.contains(where: { target.path?.hasPrefix($0) == true }) {
    target.swiftSettings?.append(.unsafeFlags(["-Onone"]))
}
