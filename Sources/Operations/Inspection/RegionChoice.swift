// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

extension ClusterView {
    /// The region that is called so, in whatever case; the first, which is that of the file or of the given peer, when there is no
    /// name.
    public func region(named name: String?) -> RegionView? {
        guard let name else { return regions.first }
        return regions.first { $0.name == name } ?? regions.first { $0.name?.lowercased() == name.lowercased() }
    }

    /// That region alone, or all when there is no name.
    public func regions(named name: String?) throws(CommandError) -> [RegionView] {
        guard let name else { return regions }
        guard let region = region(named: name) else { throw unknown(name) }
        return [region]
    }

    func unknown(_ name: String) -> CommandError { .unknownRegion(name, known: regions.compactMap(\.name)) }
}
