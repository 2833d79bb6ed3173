// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Operations
import POSIX

/// A nodeos on this machine that no service manager knows. Its `config.ini` tells it from those of other chains.
public struct NodeosProcess {
    public static let timeout = NodeosService.stopTimeout
    private static let interval = Duration.milliseconds(20)

    public let id: pid_t

    /// Every process of the machine. Only a nodeos has a `configFile`.
    static var all: [Self] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }.sorted().map(
            Self.init)
    }

    public static func all(reading file: String) throws(CommandError) -> [Self] {
        guard let wanted = identity(of: file) else { throw .usage("cannot find \(file): \(errorText())") }
        return all.filter { $0.configFile.flatMap(identity) == wanted }
    }

    /// Asks it to end, and waits. It is never killed, because that would leave its database dirty.
    public func stop() throws(CommandError) {
        guard kill(id, SIGTERM) == 0 || errno == ESRCH else {
            throw CommandError(
                "cannot stop process \(id): \(errorText()); run this as root", name: "not_stopped", exitCode: 1)
        }
        let deadline = ContinuousClock.now + .seconds(Self.timeout)
        while isRunning {
            guard ContinuousClock.now < deadline, !Invocation.current.isStopped else {
                throw CommandError(
                    "process \(id) has not ended yet; see nodeos's log, and repeat this", name: "not_stopped",
                    exitCode: 1)
            }
            Pause.until(.now + Self.interval)
        }
    }

    /// A zombie has released its files and ports.
    private var isRunning: Bool { read("stat").split(separator: ")").last.map { !$0.hasPrefix(" Z") } ?? false }

    /// Nil if it is no nodeos.
    var commandLine: NodeosCommandLine? {
        let words = read("cmdline").split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
        guard words[0].lastPathPart.hasPrefix("nodeos") else { return nil }
        let arguments = words.dropFirst().map { ScriptWord(text: $0, place: SourcePlace(file: words[0])) }
        return try? NodeosCommandLine(forms: [arguments])
    }

    /// As a path that is right here even if the process has other mounts. Nil if it is no nodeos.
    var configFile: String? {
        guard let commandLine else { return nil }
        let home = read("environ").split(separator: "\0").first { $0.hasPrefix("HOME=") }.map {
            String($0.dropFirst(5))
        }
        return commandLine.configFile(home: home).map { "/proc/\(id)/\($0.hasPrefix("/") ? "root" : "cwd/")\($0)" }
    }

    /// Its paths are those of a container.
    var hasOwnRoot: Bool { Self.identity(of: "/proc/\(id)/root") != Self.identity(of: "/") }
    var workingFolder: String? { target(of: "cwd") }
    /// Nil if an upgrade has replaced the file.
    var program: String? { target(of: "exe").flatMap { access($0, X_OK) == 0 ? $0 : nil } }

    private func target(of link: String) -> String? {
        try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(id)/\(link)")
    }

    /// Empty if the process has ended.
    private func read(_ name: String) -> String {
        guard let file = fopen("/proc/\(id)/\(name)", "re") else { return "" }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 128 << 10)
        let count = fread(&bytes, 1, bytes.count, file)
        return String(decoding: bytes.prefix(count), as: UTF8.self)
    }

    static func identity(of path: String) -> [UInt]? {
        var status = stat()
        return stat(path, &status) == 0 ? [status.st_dev, status.st_ino] : nil
    }
}
