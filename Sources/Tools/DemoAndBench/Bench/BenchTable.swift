// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The text forms of the results.
extension BenchDocument {
    /// One line of JSON.
    public var line: String { String(decoding: json(), as: UTF8.self) + "\n" }

    public var table: String {
        var lines = [
            "\(version), \(peers) peers on \(counted(machine.processors, "processor")), \(machine.system), rounds: \(rounds)"
        ]
        if let floor {
            lines += [
                "", row("floor, us", ["p50", "p90", "p99", "p99.9", "max"]),
                row("sync of \(floor.bytes) B", floor.syncUS.texts),
                row("\(peers) syncs at once", floor.syncAtOnceUS.texts),
                row("round trip", floor.roundTripUS.texts), row("durable commit", [whole(floor.commitUS)]),
            ]
        }
        lines += commits("commits, us", \.commits)
        let seconds = groups.lazy.compactMap(\.busy?.seconds).first ?? 0
        lines += commits("busy \(whole(seconds)) s, us") { $0.busy?.commits ?? [] }
        lines += groups.compactMap { group in
            group.busy.map { "\(group.name): \(counted(Int($0.elections), "election"))" }
        }
        let times = groups.flatMap { group in
            [
                ("\(group.name) leader killed", group.failoverMS),
                ("\(group.name) leader stopped cleanly", group.handOverMS),
                ("\(group.name) recovery, \(group.recoveredEntries ?? 0)", group.recoveryMS),
            ].compactMap { label, times in
                times.map { row(label, [whole($0.min), whole($0.median), whole($0.max), "\($0.count)"]) }
            }
        }
        if !times.isEmpty { lines += ["", row("no commit for, ms", ["min", "median", "max", "times"])] + times }
        lines += ["", row("largest process", ["MB", "anon MB", "% of one"])]
        for group in groups {
            if let idle = group.idle {
                lines.append(row("\(group.name) idle", idle.texts + [decimal(idle.processorPercent, 2)]))
            }
            if let used = group.used { lines.append(row("\(group.name) after it all", used.texts)) }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    private func commits(_ title: String, _ measured: (Group) -> [Commits]) -> [String] {
        let lines = groups.flatMap { group in
            measured(group).flatMap { commits in
                let ratio = floor.map { [decimal($0.commitUS > 0 ? commits.latencyUS.p50 / $0.commitUS : 0, 2)] } ?? []
                let figures = commits.latencyUS.texts + [whole(commits.perSecond)] + ratio
                return [row("\(group.name) \(commits.size) x\(commits.clients)", figures)]
                    + (commits.leadersLost > 0 ? ["  leaders lost in the middle of it: \(commits.leadersLost)"] : [])
            }
        }
        return lines.isEmpty
            ? [] : ["", row(title, ["p50", "p90", "p99", "p99.9", "max", "per s", "p50/floor"])] + lines
    }

    private func row(_ label: String, _ cells: [String]) -> String {
        label.left(24) + cells.map { $0.right(10) }.joined()
    }
}

extension BenchDocument.Commits {
    var size: String { bytes < 1024 ? "\(bytes) B" : "\(bytes >> 10) KB" }
}

extension BenchDocument.Latency {
    var values: [Double] { [p50, p90, p99, p999, max] }
    fileprivate var texts: [String] { values.map(whole) }
}

extension BenchDocument.Process {
    /// In megabytes.
    fileprivate var texts: [String] { [residentBytes, anonymousBytes].map { decimal(Double($0) / 1e6, 1) } }
}

private func whole(_ value: Double) -> String { "\(Int64(value.rounded()))" }
