// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Repository
import Testing

@Suite struct EndpointTests {
    @Test func theReferenceListsExactlyTheDeclaredEndpoints() throws {
        let rows = Endpoints.all.map {
            ["`\($0.path)`", $0.methods.map(\.rawValue).joined(separator: ", "), $0.permission.rawValue]
        }
        let table = markdownTable(["path", "methods", "permission"], rows)
        let isUpToDate = try Repository.isUpToDate("Documentation/reference/api.md", section: "endpoints", lines: table)
        #expect(isUpToDate, "PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
    }

    @Test func noTwoEndpointsShareAPath() {
        #expect(Set(Endpoints.all.map(\.path)).count == Endpoints.all.count)
    }

    @Test func onlyHealthChecksAndTheStateOfTheRegionNeedNoPermission() {
        #expect(
            Endpoints.all.filter { $0.permission == .nothing }.map(\.path).sorted() == [
                "/health/leader", "/health/live", "/health/ready", "/v1/prodha/region",
            ])
    }
}
