// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// A nodeos on this machine that no service manager knows. Its `config.ini` tells it from those of other chains.
public struct NodeosProcess {
    private static let interval = Duration.milliseconds(20)

    public let id: pid_t

    package init(id: pid_t) { self.id = id }

    /// Every process of the machine. Only a nodeos has a `configFile`.
    static var all: [Self] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }.sorted().map(
            Self.init)
    }

    public static func all(reading file: String) throws(CommandError) -> [Self] {
        guard let wanted = identity(of: file) else {
            throw .usage(DeniedRead.text(for: file, otherwise: "cannot find \(file): \(errorText())"))
        }
        return all.filter { $0.configFile.flatMap(identity) == wanted }
    }

    /// Asks it to end, and waits for as long as that takes. It is never killed, because that would leave its database dirty.
    public func stop() throws(CommandError) {
        guard kill(id, SIGTERM) == 0 || errno == ESRCH else {
            throw CommandError(
                "cannot stop process \(id): \(errorText()); run this as root (sudo)", name: "not_stopped", exitCode: 1)
        }
        try wait(while: \.isRunning, "ends and writes its state")
    }

    /// Call this before anything stops a nodeos whose state is to be kept.
    ///
    /// Leap marks its state as dirty when it opens it, and handles SIGTERM only after it has read it. Say an operator interrupts
    /// `prodha restart` while the new nodeos reads 60 GB, and repeats the command. A stop would then cost a replay.
    public func waitUntilStoppable() throws(CommandError) {
        try wait(while: \.isOpeningState, "reads its state, and cannot be stopped yet")
    }

    private var isOpeningState: Bool {
        let caught = read("status").firstMatch(of: /SigCgt:\s*(\w+)/).flatMap { UInt64($0.1, radix: 16) }
        guard let caught, caught & (1 << UInt64(SIGTERM - 1)) == 0 else { return false }
        return openFiles.contains { $0.lastPathPart == "shared_memory.bin" }
    }

    private var openFiles: [String] { fileNames(in: "/proc/\(id)/fd").compactMap { target(of: "fd/\($0)") } }

    private func wait(while lasts: (Self) -> Bool, _ activity: String) throws(CommandError) {
        let waiting = Waiting()
        defer { waiting.end() }
        while lasts(self) {
            guard !Invocation.current.isStopped else {
                throw CommandError(
                    "process \(id) has not ended yet; see nodeos's log, and repeat this", name: "not_stopped",
                    exitCode: 1)
            }
            waiting.show("nodeos, process \(id), \(activity)")
            Pause.until(.now + Self.interval)
        }
    }

    /// A zombie has released its files and ports, once its other threads have ended.
    package var isRunning: Bool {
        // The state comes first, and the number of threads is the 18th field (proc_pid_stat(5)).
        let fields = statistics
        return fields.count > 17 && (fields[0] != "Z" || fields[17] != "1")
    }

    private var statistics: [Substring] { read("stat").split(separator: ")").last?.split(separator: " ") ?? [] }

    /// Whether it was started after the last change of the file, and so has read what is there now.
    func isNewer(than file: String) -> Bool {
        var (status, wall) = (stat(), timespec())
        guard let ticks = statistics.dropFirst(19).first.flatMap({ Double($0) }), stat(file, &status) == 0,
            let seconds = Double(Self.read("/proc/uptime").prefix { $0 != " " }),
            clock_gettime(CLOCK_REALTIME, &wall) == 0
        else { return false }
        func time(_ value: timespec) -> Double { Double(value.tv_sec) + Double(value.tv_nsec) / 1e9 }
        // The kernel counts in hundredths of a second.
        return seconds - ticks / Double(sysconf(Int32(_SC_CLK_TCK))) < time(wall) - time(status.st_ctim) + 0.02
    }

    /// What it has in memory or has swapped out.
    var memoryBytes: UInt64 {
        read("status").matches(of: /(?:VmRSS|VmSwap|HugetlbPages):\s*(\d+) kB/).compactMap { UInt64($0.1) }.reduce(0, +)
            << 10
    }

    /// The nodeos that serves this address. Nil if its process cannot be seen.
    static func serving(_ url: ServiceURL) -> Self? {
        func rows(_ table: String) -> [[Substring]] {
            read("/proc/self/net/\(table)").split(separator: "\n").map { $0.split(separator: " ") }
        }
        let port = ":" + padded(url.endpoint.port, 4, radix: 16).uppercased()
        let bytes = url.endpoint.host.split(separator: ".").compactMap { UInt8($0) }
        let host = bytes.reversed().map { padded($0, 2, radix: 16) }.joined().uppercased()
        // 0A is a listening socket, and a zero address is that of all interfaces.
        let inodes =
            url.unixSocket.map { path in rows("unix").filter { $0.count > 7 && $0[7] == path }.map { $0[6] } }
            ?? (rows("tcp") + rows("tcp6")).filter {
                $0.count > 9 && $0[3] == "0A" && $0[1].hasSuffix(port)
                    && (bytes.count != 4 || $0[1].hasSuffix(host + port) || $0[1].hasSuffix("00000000" + port))
            }.map { $0[9] }
        let sockets = Set(inodes.map { "socket:[\($0)]" })
        return all.first { $0.commandLine != nil && !sockets.isDisjoint(with: $0.openFiles) }
    }

    /// Nil if it is no nodeos.
    var commandLine: NodeosCommandLine? {
        let words = read("cmdline").split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
        guard words[0].lastPathPart.hasPrefix("nodeos") else { return nil }
        let arguments = words.dropFirst().map { ScriptWord(text: $0, place: SourcePlace(file: words[0])) }
        return try? NodeosCommandLine(forms: [arguments])
    }

    /// As a path that is right here even if the process has other mounts. Nil if it is no nodeos.
    var configFile: String? {
        commandLine?.configFile(home: home).map { "/proc/\(id)/\($0.hasPrefix("/") ? "root" : "cwd/")\($0)" }
    }

    var home: String? {
        read("environ").split(separator: "\0").first { $0.hasPrefix("HOME=") }.map { String($0.dropFirst(5)) }
    }

    /// The values of `NodeosProgram.variables`.
    var environment: [String: String] { NodeosProgram.values(in: read("environ").split(separator: "\0")) }

    /// Its paths are those of a container.
    var hasOwnRoot: Bool { Self.identity(of: "/proc/\(id)/root") != Self.identity(of: "/") }
    var workingFolder: String? { target(of: "cwd") }
    /// Nil if an upgrade has replaced the file.
    var program: String? { target(of: "exe").flatMap { access($0, X_OK) == 0 ? $0 : nil } }

    private func target(of link: String) -> String? {
        try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(id)/\(link)")
    }

    /// Empty if the process has ended.
    private func read(_ name: String) -> String { Self.read("/proc/\(id)/\(name)") }

    private static func read(_ path: String) -> String {
        guard let file = fopen(path, "re") else { return "" }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 128 << 10)
        let count = fread(&bytes, 1, bytes.count, file)
        return String(decoding: bytes.prefix(count), as: UTF8.self)
    }

    package static func identity(of path: String) -> [UInt]? {
        var status = stat()
        return stat(path, &status) == 0 ? [status.st_dev, status.st_ino] : nil
    }
}
