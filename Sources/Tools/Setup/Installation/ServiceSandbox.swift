// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Checks
import Configuration
import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// What a peer's systemd unit keeps it from doing although its configuration is valid, and the drop-in that allows it.
public struct ServiceSandbox {
    /// Something that the unit forbids, and the lines for `[Service]` that allow it.
    struct Obstacle: Hashable {
        var text: String
        var lines: [String]
        /// A folder that must be there when the service starts.
        var folder: String?
    }

    private static let homeFolders = ["/home", "/root", "/run/user"]
    private static let temporaryFolders = ["/tmp", "/var/tmp"]
    private static let privilegedPorts = 1..<1024
    /// As in the kernel.
    private static let mostLinks = 40

    let name: String
    let unit: SystemdUnit

    /// Nil if a specifier remains that is not known here.
    private func expanded(_ value: String) -> String? {
        let instance: String = String(name.drop { $0 != "@" }.dropFirst())
        let specifiers: [String: String] = ["%E": "/etc", "%S": "/var/lib", "%h": "/root", "%i": instance]
        let text: String = specifiers.reduce(value) { $0.replacing($1.key, with: $1.value) }
        return text.contains("%") ? nil : text
    }

    private var workingFolder: String? {
        expanded(String((unit["WorkingDirectory"].last?.value ?? "/").trimmingPrefix("-")))?.resolved(in: nil)
    }

    var dropIns: String { "/etc/systemd/system/\(name).service.d" }

    /// The unit that this process runs in, if that is a peer's.
    public static var ofThisProcess: Self? {
        let parts = ((try? InputFile(reading: "/proc/self/cgroup"))?.text ?? "").split { $0 == "/" || $0.isNewline }
        let unit = parts.first { $0.hasPrefix("prodha@") && $0.hasSuffix(".service") }
        return unit.flatMap { installed(as: String($0.dropLast(".service".count))) }
    }

    /// Nil if this machine has no such unit, or if this user may not read all of it.
    public static func installed(as name: String) -> Self? {
        (try? SystemdUnit.installed(name)).map { Self(name: name, unit: $0) }
    }

    /// A warning, because the peer may be started in another way. Nil if the unit allows all, or if the file has errors.
    public func finding(in file: String, overrides: ConfigurationLoader.Overrides) -> Diagnostic? {
        // A pipe can be read only once.
        var status = stat()
        guard stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        // A tool does not open the files that the unit may hide.
        let environment = ["STATE_DIRECTORY": stateFolders.joined(separator: ":")]
        let result = ConfigurationLoader.load(
            file: file, overrides: overrides, environment: environment, purpose: .tool)
        guard let configuration = result.configuration else { return nil }
        let ofNodeos = NodeosServiceFacts(beside: file).dataDirectories(listed: configuration.nodeos.dataDirectories)
        let found =
            obstacles(to: configuration, from: FileManager.default.currentDirectoryPath)
            + [hiddenDisks(of: ofNodeos)].compactMap(\.self)
        guard !found.isEmpty else { return nil }
        let folders = found.compactMap(\.folder).uniqued()
        let mounts = folders.isEmpty ? [] : ["[Unit]"] + folders.map { "RequiresMountsFor=\(Self.written($0))" }
        let lines = mounts + ["[Service]"] + found.flatMap(\.lines).uniqued()
        let print = lines.reduce(#"printf '%s\n'"# as ShellCommand) { "\($0) \($1)" }
        let first = folders.isEmpty ? "" : "make \(enumeration(folders)) writable for the service's user, and "
        var finding = Diagnostic(
            file: file, error: "the unit \(name) \(enumeration(found.map(\.text).uniqued()))",
            suggestion: "before the peer's next start, as root (sudo -s), \(first)add this drop-in: "
                + shell(
                    "(umask 022 && mkdir -p \(dropIns) && \(print) >> \(dropIns)/sandbox.conf) && systemctl daemon-reload"
                ))
        finding.severity = .warning
        return finding
    }

    /// - Parameter folder: where the operator means relative paths to begin.
    func obstacles(to configuration: Configuration, from folder: String) -> [Obstacle] {
        let data = configuration.dataDirectory
        let socket = configuration.apiUnixSocket.map { [(key: "api.unix_socket", path: $0.path.parentFolder)] } ?? []
        let written = [(key: "data_dir", path: data)] + socket
        // The kept snapshots may be a link to another disk. The peer only reads them.
        let all = configuration.readPaths + written + [(key: "data_dir", path: "\(data)/snapshots")]
        let start = unit["WorkingDirectory"].isEmpty ? folder : workingFolder ?? folder
        var found: [Obstacle] = []
        for (key, path) in all {
            if !path.hasPrefix("/"), start != workingFolder {
                let line = "WorkingDirectory=\(start.replacing("%", with: "%%"))"
                found.append(Obstacle(text: "starts in another folder than the relative path of \(key)", lines: [line]))
            }
            let places = [path.resolved(in: start) ?? path, Self.target(of: path, from: start)]
            found += places.compactMap { hiding($0, of: key) }
        }
        var writable =
            stateFolders + words("RuntimeDirectory").map { "/run/\($0)" } + paths("ReadWritePaths", "BindPaths")
        writable = writable.map { Self.target(of: $0, from: "/") }
        for (key, path) in written where unit["ProtectSystem"].last?.value == "strict" {
            let target = Self.target(of: path, from: start)
            guard !writable.contains(where: target.isWithin) else { continue }
            writable.append(target)
            let text = "may not write to \(target) (\(key))"
            // systemd makes such a folder again after a boot, and gives it to the service's user.
            if target.hasPrefix("/run/"), access(target, F_OK) != 0 {
                let line = "RuntimeDirectory=\(Self.written(String(target.trimmingPrefix("/run/"))))"
                found.append(Obstacle(text: text, lines: [line]))
            } else {
                found.append(Obstacle(text: text, lines: ["ReadWritePaths=\(Self.written(target))"], folder: target))
            }
        }
        let capability = "CAP_NET_BIND_SERVICE"
        let lacking = ["CapabilityBoundingSet", "AmbientCapabilities"].filter { !words($0).contains(capability) }
        for port in configuration.listeningPorts where Self.privilegedPorts.contains(port) && !lacking.isEmpty {
            found.append(Obstacle(text: "may not listen on port \(port)", lines: lacking.map { "\($0)=\(capability)" }))
        }
        return found.uniqued()
    }

    /// The folders of nodeos whose disks the peer cannot measure, because the unit or their permissions hide them.
    /// - Parameter folders: as in `nodeos.data_dirs`.
    func hiddenDisks(of folders: [String]) -> Obstacle? {
        let service = unit.user.flatMap(expanded).flatMap(Account.init(named:))
        func isHidden(_ folder: String) -> Bool {
            guard folder.hasPrefix("/"), !paths("BindReadOnlyPaths").contains(FolderView.path(of: folder)) else {
                return false
            }
            return [folder, Self.target(of: folder, from: "/")].contains { hiding($0, of: "") != nil }
                || (try? service?.perform { FolderView.isClosed(folder) }) == true
        }
        let ofData = folders.prefix(1).filter(isHidden).flatMap { NodeosLayout(data: $0).watched }
        let hidden = (ofData + folders.dropFirst().filter(isHidden)).uniqued()
        guard !hidden.isEmpty else { return nil }
        // With the hyphen, the peer also starts without that folder.
        let mounts = hidden.map {
            "BindReadOnlyPaths=\(Self.written("-\($0)")):\(Self.written(FolderView.path(of: $0)))"
        }
        return Obstacle(
            text: "cannot see the disks of nodeos (nodeos.data_dirs)",
            lines: ["TemporaryFileSystem=\(FolderView.root):ro"] + mounts)
    }

    /// The text leaves out the path, which may be a misplaced secret.
    private func hiding(_ path: String, of key: String) -> Obstacle? {
        let isBound = paths("BindPaths", "BindReadOnlyPaths").contains(where: path.isWithin)
        let home = unit["ProtectHome"].last?.value ?? ""
        if let folder = Self.homeFolders.first(where: path.isWithin),
            SystemdUnit.isTrue(home) || home == "tmpfs" && !isBound
        {
            return Obstacle(text: "hides \(folder) (\(key))", lines: ["ProtectHome=read-only"])
        }
        guard let folder = Self.temporaryFolders.first(where: path.isWithin), !isBound,
            SystemdUnit.isTrue(unit["PrivateTmp"].last?.value ?? "")
        else { return nil }
        return Obstacle(text: "has a private \(folder) (\(key))", lines: ["PrivateTmp=no"])
    }

    private var stateFolders: [String] { words("StateDirectory").map { "/var/lib/\($0)" } }

    /// The entries of a list, which may be in double quotes.
    private func words(_ setting: String) -> [String] {
        let words = unit[setting].flatMap { setting in
            setting.value.split(separator: "\"", omittingEmptySubsequences: false).enumerated().flatMap { index, part in
                index.isMultiple(of: 2) ? part.split(whereSeparator: \.isWhitespace) : [part]
            }
        }
        return words.map(String.init).map { $0.contains("%") ? expanded($0) ?? $0.replacing("%%", with: "%") : $0 }
    }

    /// The places inside the sandbox. An entry is `[-+]PATH`, or `[-]SOURCE:PATH[:OPTIONS]`.
    private func paths(_ settings: String...) -> [String] {
        settings.flatMap(words).compactMap {
            $0.drop { "-+".contains($0) }.split(separator: ":").prefix(2).last.map(String.init)
        }
    }

    private static func written(_ path: String) -> String {
        (path.contains(" ") ? "\"\(path)\"" : path).replacing("%", with: "%%")
    }

    /// Follows symbolic links. Unlike `realpath`, it also does if their target is missing or hidden.
    private static func target(of path: String, from folder: String) -> String {
        var (known, links) = (path.hasPrefix("/") ? "/" : folder, 0)
        var rest = path.split(separator: "/")[...]
        while let part = rest.popFirst() {
            let next = String(part).resolved(in: known) ?? known
            guard links < mostLinks, let link = try? FileManager.default.destinationOfSymbolicLink(atPath: next) else {
                known = next
                continue
            }
            if link.hasPrefix("/") { known = "/" }
            rest.insert(contentsOf: link.split(separator: "/"), at: rest.startIndex)
            links += 1
        }
        return known
    }
}
