// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Repository
import Testing

@Suite struct EndpointTests {
    private func name(_ type: Any.Type) -> String {
        if type == NoBody.self { return "none" }
        if type == OtherContent.self { return "not JSON" }
        // The members that all operators' requests have are described once.
        return "`\("\(type)".replacing("OperatorRequest<", with: "").replacing(">", with: ""))`"
    }

    @Test func theReferenceListsExactlyTheDeclaredEndpoints() throws {
        let page = Repository.file("Documentation/reference/api.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        let documented = try #require(text.firstMatch(of: /(?s)<!-- endpoints -->\n(.*?)<!-- end -->/)).1
        let rows = Endpoints.all.map { endpoint in
            let cells = [
                "`\(endpoint.path)`", endpoint.methods.map(\.rawValue).joined(separator: ", "),
                endpoint.permission.rawValue, name(endpoint.bodyType), name(endpoint.answerType),
            ]
            return "| \(cells.joined(separator: " | ")) |\n"
        }
        let table = "| path | methods | permission | body | answer |\n|---|---|---|---|---|\n" + rows.joined()
        if ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" {
            return try text.replacingCharacters(in: documented.startIndex..<documented.endIndex, with: table)
                .write(to: page, atomically: true, encoding: .utf8)
        }
        #expect(documented == table, "PRODHA_UPDATE_SNAPSHOTS=1 writes the table anew")
    }

    @Test func noTwoEndpointsShareAPath() {
        #expect(Set(Endpoints.all.map(\.path)).count == Endpoints.all.count)
    }

    @Test func onlyHealthChecksAndWhatOtherRegionsReadNeedNoPermission() {
        #expect(
            Endpoints.all.filter { $0.permission == .nothing }.map(\.path).sorted() == [
                "/health/leader", "/health/live", "/health/ready", "/v1/prodha/region", "/v1/prodha/region/head",
                "/v1/prodha/region/outline", "/v1/prodha/region/refusals",
            ])
    }
}
