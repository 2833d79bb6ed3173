// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Repository
import Testing

@testable import Harness

private let project = Repository.root

/// Runs make in the project.
private func make(_ arguments: String...) async throws {
    let finished = try await Finished.running(
        ["/usr/bin/make", "-C", project.path] + arguments, in: FileManager.default.temporaryDirectory)
    try #require(finished.ending == .exit(0), "\(finished)")
}

private func files(under folder: URL) throws -> Set<String> {
    let names = try FileManager.default.subpathsOfDirectory(atPath: folder.path)
    return Set(
        names.filter { name in
            var isFolder: ObjCBool = false
            return FileManager.default.fileExists(atPath: folder.path + "/" + name, isDirectory: &isFolder)
                && !isFolder.boolValue
        })
}

/// `make install` and the systemd unit, without the release build: any program stands in for it.
@Suite(.enabled(if: SystemTests.areWanted, "PRODHA_SYSTEM_TESTS=1 is not set"))
struct InstallTests {
    /// Where each file of the project belongs, by what kind of file it is.
    private func place(of file: String) throws -> String {
        let name = file.split(separator: "/").last.map(String.init) ?? file
        switch file {
        case _ where [".service", ".timer", ".path"].contains(where: file.hasSuffix):
            return "usr/lib/systemd/system/\(name)"
        case "Config/prodha.sysusers": return "usr/lib/sysusers.d/prodha.conf"
        case "Config/prodha.tmpfiles": return "usr/lib/tmpfiles.d/prodha.conf"
        case "Config/prodha.needrestart": return "usr/share/prodha/needrestart.conf"
        case "LICENSE", "README.md", "CHANGELOG.md": return "usr/share/doc/prodha/\(name)"
        case "Documentation/README.md": return "usr/share/doc/prodha/index.md"
        case "Completions/_prodha": return "usr/share/zsh/site-functions/_prodha"
        case "Completions/prodha.bash": return "usr/share/bash-completion/completions/prodha"
        case "Completions/prodha.fish": return "usr/share/fish/vendor_completions.d/prodha.fish"
        case _ where file.hasPrefix("Config/"): return "usr/share/doc/prodha/examples/\(name)"
        case _ where file.hasPrefix("Documentation/"): return "usr/share/doc/prodha/\(name)"
        case _ where file.hasPrefix("Man/"): return "usr/share/man/man\(try #require(name.last))/\(name)"
        default: throw CannotStart(description: "where does \(file) belong? Say so here and in Packaging/install.mk")
        }
    }

    @Test func everyFileIsInstalledWhereItBelongsAndTakenAwayAgain() async throws {
        try await TemporaryDirectory.with { directory in
            try await make("install", "DESTDIR=\(directory.path)", "PREFIX=/usr", "PROGRAM=/bin/true")
            let programs: Set = [
                "usr/bin/prodha", "usr/share/prodha/notify-webhook", "usr/share/prodha/timers-notice",
                "usr/lib/systemd/system-generators/prodha-generator",
            ]
            var wanted = programs
            var sources = ["LICENSE", "README.md", "CHANGELOG.md"]
            for folder in ["Man", "Completions", "Config", "Documentation"] {
                let names = try files(under: project.appending(path: folder))
                #expect(!names.isEmpty, "is \(folder) read?")
                // The sources of the manual pages are not installed.
                let made = folder == "Man" ? names.filter { !$0.contains("/") && $0 != "generate" } : names
                sources += made.map { "\(folder)/\($0)" }
            }
            for source in sources {
                let target = try place(of: source)
                #expect(wanted.insert(target).inserted, "two files want to be \(target)")
                // The links of the pages are rewritten, which Tests/System/Manual/links checks.
                if source.hasSuffix(".md") { continue }
                let original = try String(contentsOf: project.appending(path: source), encoding: .utf8)
                let relinked = ["guides", "runbooks", "reference", "internals"].reduce(original) {
                    $0.replacingOccurrences(of: "Documentation/\($1)/", with: "/usr/share/doc/prodha/")
                }
                let installed = try String(contentsOf: directory.appending(path: target), encoding: .utf8)
                #expect(installed == relinked, "\(source) is not \(target)")
            }
            #expect(try files(under: directory) == wanted)
            for file in wanted {
                let attributes = try FileManager.default.attributesOfItem(
                    atPath: directory.appending(path: file).path)
                #expect(attributes[.posixPermissions] as? Int == (programs.contains(file) ? 0o755 : 0o644), "\(file)")
            }

            try await make("uninstall", "DESTDIR=\(directory.path)", "PREFIX=/usr", "PROGRAM=/bin/true")
            #expect(try files(under: directory).isEmpty)
            #expect(!FileManager.default.fileExists(atPath: directory.appending(path: "usr/share/doc/prodha").path))
        }
    }

    @Test func anUpgradedMachineWithANodeosIsToldOnceOfTheTimersThatItLacks() async throws {
        let machine: String = """
            mkdir -p etc/prodha/wax etc/prodha/witness etc/systemd/system/multi-user.target.wants
            echo 'nodeos:' > etc/prodha/group.yaml; echo '{"nodeos": {}}' > etc/prodha/wax/group.json
            echo '# nodeos: none' > etc/prodha/witness/group.yaml
            cd etc/systemd/system; mkdir timers.target.wants; ln -s /unit timers.target.wants/prodha-snapshot@2.timer
            for name in 2 wax witness; do ln -s /unit multi-user.target.wants/prodha@$name.service; done
            """
        try await TemporaryDirectory.with { directory in
            let made: Finished = try await Finished.running(["/bin/sh", "-ec", machine], in: directory)
            try #require(made.ending == .exit(0), "\(made)")
            let notice: [String] = [
                "/usr/bin/env", "DESTDIR=\(directory.path)", project.appending(path: "Packaging/timers-notice").path,
            ]
            let first: Finished = try await Finished.running(notice, in: directory)
            let command: String =
                "systemctl enable --now prodha-reinit@2.timer prodha-snapshot@wax.timer prodha-reinit@wax.timer\n"
            #expect(first.output.hasSuffix(command), "\(first)")
            let second: Finished = try await Finished.running(notice, in: directory)
            #expect(second.ending == .exit(0) && second.everything.isEmpty, "\(second)")
        }
    }

    /// systemd itself checks the unit: all settings are known, all programs exist, and the sandbox leaves a compromised
    /// peer few privileges.
    @Test func systemdAcceptsTheUnitAndRatesItWell() async throws {
        let analyze = "/usr/bin/systemd-analyze"
        try #require(
            FileManager.default.isExecutableFile(atPath: analyze), "install the Debian package systemd; it need not run"
        )
        try await TemporaryDirectory.with { directory in
            let prefix = directory.appending(path: "opt").path
            try await make("install", "PREFIX=\(prefix)", "PROGRAM=/bin/true")
            let unit = prefix + "/lib/systemd/system/prodha@.service"
            let text = try String(contentsOfFile: unit, encoding: .utf8)
            #expect(text.contains("\nExecStart=\(prefix)/bin/prodha run "), "ExecStart does not follow PREFIX")

            let verified = try await Finished.running([analyze, "verify", "--man=no", unit], in: directory)
            #expect(verified.ending == .exit(0) && verified.everything.isEmpty, "\(verified)")
            // systemd 249, of Ubuntu 22.04, can rate only the units of a running system.
            let version = try await Finished.running([analyze, "--version"], in: directory).output
            guard try #require(version.split(separator: " ").dropFirst().first.flatMap { Int($0) }) >= 250 else {
                return
            }
            // The threshold is in tenths, so 15 means an exposure of 1.5 out of 10, which systemd rates as OK.
            let rated = try await Finished.running(
                [analyze, "security", "--offline=true", "--threshold=15", "--no-pager", unit], in: directory)
            #expect(rated.ending == .exit(0), "\(rated)")
        }
    }
}
