// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Vocabulary

/// The files with which Prometheus scrapes a group of `prodha setup`.
struct PrometheusFiles {
    /// The token that allows reading only, as Prometheus gets it and as the peers do.
    static let token = "prodha-reader.token"
    static let peersToken = "reader.token"
    private static let authority = "prodha-ca.pem"
    private static let rules = "prodha-alerts.yaml"

    /// `Config/alerts.yaml`, with the paths that the manual has in the package.
    private static var rulesText: String {
        ["guides", "reference"].reduce(String(decoding: PackageResources.alerts_yaml, as: UTF8.self)) {
            $0.replacing("Documentation/\($1)/", with: "/usr/share/doc/prodha/")
        }
    }

    let plan: GroupPlan

    /// Writes the scrape configuration and the rules anew. Paths are relative, so the files can be copied anywhere together.
    func write(to folder: CertificateAuthority) throws(CommandError) {
        if plan.isAPIOpen { try NewFile.update(folder.file(Self.authority), try folder.read("ca.pem")) }
        try NewFile.update(folder.file(Self.rules), Array(Self.rulesText.utf8))
        try NewFile.update(folder.file("prometheus.yaml"), Array(configuration(of: plan.machines).utf8))
    }

    /// Prometheus's copy of the authority's certificate follows a renewal.
    static func renewAuthority(in folder: CertificateAuthority) throws(CommandError) {
        guard (try? folder.read(authority)) != nil else { return }
        try NewFile.update(folder.file(authority), try folder.read("ca.pem"))
    }

    /// What the operator is told after the setup.
    func hint(in folder: String) -> String {
        plan.hasReaderToken
            ? "Clients call https://\(GroupPlan.api(plan.machines[0])) or any other peer, with \(Self.authority) and \(Self.token) "
                + "from \(folder). Prometheus needs prometheus.yaml and \(Self.rules), too."
            : "\(folder)/prometheus.yaml and \(Self.rules) are for a Prometheus on one of the group's machines."
    }

    private func configuration(of machines: [GroupPlan.Machine]) -> String {
        let first = machines[0]
        var lines =
            plan.hasReaderToken
            ? ["# Keep \(Self.authority) and \(Self.token) beside this file, readable for Prometheus."]
            : [
                "# For a Prometheus on \(first.address.host), or on any machine of \(first.region) whose peer has the same ports.",
                "# That machine's peer passes the requests on to the others.",
            ]
        lines += [
            "# Keep \(Self.rules) beside this file. Without it, Prometheus starts all the same, and never alerts.",
            "rule_files: [\(Self.rules)]", "", "scrape_configs:",
            "  - job_name: \(quoted(plan.name.map { "prodha-\($0)" } ?? "prodha"))", "    scrape_interval: 15s",
            "    # The rules need the peers' own labels, also if you give the targets one such as `region`.",
            "    honor_labels: true",
        ]
        if plan.isAPIOpen { lines += ["    scheme: https", "    tls_config: {ca_file: \(Self.authority)}"] }
        if plan.hasReaderToken { lines.append("    authorization: {credentials_file: \(Self.token)}") }
        lines.append("    static_configs:")
        for machine in machines {
            let local = HostPort(host: "127.0.0.1", port: GroupPlan.api(first).port)
            let path = Endpoints.prefix(forwardingTo: machine.id, in: machine.region) + Endpoints.metrics.path
            lines += [
                "      - targets: [\(quoted("\(plan.hasReaderToken ? GroupPlan.api(machine) : local)"))]",
                "        labels: {instance: \(quoted(machine.name))\(plan.hasReaderToken ? "" : ", __metrics_path__: \(quoted(path))")}",
            ]
        }
        return lines.joinedLines
    }
}
