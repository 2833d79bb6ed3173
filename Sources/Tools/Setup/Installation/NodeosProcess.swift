// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Keys
import POSIX
import Vocabulary

/// A nodeos on this machine, also one in a container. Its `config.ini` tells it from those of other chains.
public struct NodeosProcess {
    private static let interval = Duration.milliseconds(20)

    public let id: pid_t

    package init(id: pid_t) { self.id = id }

    /// Every process of the machine. Only a nodeos has a `configFile`.
    static var all: [Self] {
        fileNames(in: "/proc").compactMap { pid_t($0) }.sorted().map(
            Self.init)
    }

    public static func all(reading file: String) throws(CommandError) -> [Self] {
        guard identity(of: file) != nil else {
            throw .usage(DeniedRead.text(for: file, otherwise: "cannot find \(file): \(errorText())"))
        }
        return all.filter { $0.reads(file) }
    }

    /// Whether this is its file, so that it would read it at its next start.
    func reads(_ file: String) -> Bool {
        guard let own = configFile, let wanted = Self.identity(of: file) else { return false }
        if Self.identity(of: own) == wanted { return true }
        // The former version has the same name, perhaps with an ending.
        guard hasOwnRoot, read("mountinfo").contains(file.lastPathPart),
            let source = ownConfigPath.flatMap(mounts.source(ofFile:)), let path = realpath(file, nil)
        else { return false }
        defer { free(path) }
        let texts = [own, file].map { (try? NodeosConfigFile.text(of: $0)) ?? "" }
        return Self.isFormerVersion(source, of: String(cString: path), texts: texts)
    }

    /// A file that is mounted by itself stays the old one in the container when an editor writes a new one. The old one is
    /// then deleted, or has become a backup. `config.ini.wax` may be another chain's, so such a name needs the gate's secret.
    static func isFormerVersion(_ source: String, of file: String, texts: [String]) -> Bool {
        guard source.hasPrefix(file) else { return false }
        if source.dropFirst(file.count).wholeMatch(of: /(?:(?:\.~\d+)?~)?/) != nil { return true }
        let gates = texts.map { Set(ProviderLines($0).providers.map(\.data)) }
        return gates[0].intersection(gates[1]).contains { $0.contains("\(SigningSecret.route)/") }
    }

    /// Asks it to end, and waits for as long as that takes. It is never killed, because that would leave its database dirty.
    public func stop() throws(CommandError) {
        guard kill(id, SIGTERM) == 0 || errno == ESRCH else {
            throw CommandError(
                .failed, cause: .notStopped, "cannot stop process \(id): \(errorText()); run this as root (sudo)")
        }
        try wait { $0.isRunning ? "ends and writes its state" : nil }
    }

    /// Call this before anything stops a nodeos.
    ///
    /// Leap marks its state as dirty when it opens it, and handles SIGTERM only after it has read it. Say an operator interrupts
    /// `prodha restart` while the new nodeos reads 60 GB, and repeats the command. A stop would then cost a replay.
    ///
    /// Nor does nodeos handle SIGTERM during the minutes in which it writes a snapshot. Its unit or container would kill it.
    public func waitUntilStoppable() throws(CommandError) {
        try wait { process in
            let work =
                process.isOpeningState ? "reads its state" : process.isWritingSnapshot ? "writes a snapshot" : nil
            return work.map { "\($0), and cannot be stopped yet" }
        }
    }

    /// Whoever has asked for it.
    var isWritingSnapshot: Bool { openFiles.contains { $0.lastPathPart.hasPrefix(".incomplete-snapshot-") } }

    private var isOpeningState: Bool {
        let caught = read("status").firstMatch(of: /SigCgt:\s*(\w+)/).flatMap { UInt64($0.1, radix: 16) }
        guard let caught, caught & (1 << UInt64(SIGTERM - 1)) == 0 else { return false }
        return openFiles.contains { $0.lastPathPart == "shared_memory.bin" }
    }

    var openFiles: [String] { fileNames(in: "/proc/\(id)/fd").compactMap { target(of: "fd/\($0)") } }

    private func wait(while activity: (Self) -> String?) throws(CommandError) {
        let outcome = Poll(every: Self.interval, slowingTo: .milliseconds(250)).run { () -> Poll.Step<Void> in
            .unless(activity(self).map { "nodeos, process \(id), \($0)" })
        }
        guard outcome.value != nil else {
            throw CommandError(
                .failed, cause: .notStopped, "process \(id) has not ended yet; see nodeos's log, and repeat this")
        }
    }

    /// A zombie has released its files and ports, once its other threads have ended.
    package var isRunning: Bool {
        // The state comes first, and the number of threads is the 18th field (proc_pid_stat(5)).
        let fields = statistics
        return fields.count > 17 && (fields[0] != "Z" || fields[17] != "1")
    }

    private var statistics: [Substring] { read("stat").split(separator: ")").last?.split(separator: " ") ?? [] }

    /// Tells it from a later process with the same id.
    var mark: String { "\(id) \(statistics.dropFirst(19).first ?? "")" }

    /// With the ids that it has on the machine. Nil if it has ended.
    var account: Account? {
        let status = read("status")
        guard let user = status.firstMatch(of: /\nUid:\s+\d+\s+(\d+)/).flatMap({ uid_t($0.1) }),
            let group = status.firstMatch(of: /\nGid:\s+\d+\s+(\d+)/).flatMap({ gid_t($0.1) })
        else { return nil }
        return Account(user: user, group: group)
    }

    /// Whether it was started after the last change of the file, and so has read what is there now.
    func isNewer(than file: String) -> Bool {
        var (status, wall, sinceBoot): (stat, timespec, timespec) = (stat(), timespec(), timespec())
        // Under LXC, /proc/uptime counts from the container's start, but a process's start time from the host's boot.
        guard let ticks = statistics.dropFirst(19).first.flatMap({ Double($0) }), stat(file, &status) == 0,
            clock_gettime(CLOCK_BOOTTIME, &sinceBoot) == 0, clock_gettime(CLOCK_REALTIME, &wall) == 0
        else { return false }
        func time(_ value: timespec) -> Double { Double(value.tv_sec) + Double(value.tv_nsec) / 1e9 }
        // The kernel counts in hundredths of a second.
        return time(sinceBoot) - ticks / Double(sysconf(Int32(_SC_CLK_TCK))) < time(wall) - time(status.st_ctim) + 0.02
    }

    /// What it has in memory or has swapped out.
    var memoryBytes: UInt64 {
        read("status").matches(of: /(?:VmRSS|VmSwap|HugetlbPages):\s*(\d+) kB/).compactMap { UInt64($0.1) }.reduce(0, +)
            << 10
    }

    /// The nodeos that serves this address. Nil if its process cannot be seen.
    static func serving(_ url: ServiceURL) -> Self? {
        // nodeos binds a socket by its last name only, so /proc/net/unix does not tell two of them apart.
        if let path = url.unixSocket {
            return listener(onUnixSocket: path).map(Self.init).flatMap { $0.commandLine == nil ? nil : $0 }
        }
        let bytes = url.endpoint.host.split(separator: ".").compactMap { UInt8($0) }
        let host = bytes.reversed().map { padded($0, 2, radix: 16) }.joined().uppercased()
        // A zero address is that of all interfaces.
        let sockets = listeners.filter {
            $0.port == url.endpoint.port && (bytes.count != 4 || [host, "00000000"].contains(where: $0.host.hasSuffix))
        }.map(\.socket)
        return all.first { $0.commandLine != nil && !Set(sockets).isDisjoint(with: $0.openFiles) }
    }

    /// The machine's listening TCP sockets, with the address as proc_net(5) writes it, and the name among `openFiles`.
    static var listeners: [(host: Substring, port: Int, socket: String)] {
        ["tcp", "tcp6"].flatMap { read("/proc/self/net/\($0)").split(separator: "\n") }.compactMap { line in
            let fields: [Substring] = line.split { $0 == " " || $0 == ":" }
            // 0A is the state of a listening socket.
            guard fields.count > 13, fields[5] == "0A", let port = Int(fields[2], radix: 16) else { return nil }
            return (fields[1], port, "socket:[\(fields[13])]")
        }
    }

    private var words: [String] {
        read("cmdline").split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
    }

    /// The program as its caller has named it.
    var calledName: String { words[0] }

    /// Nil if it is no nodeos.
    var commandLine: NodeosCommandLine? {
        let words: [String] = words
        return words[0].lastPathPart.hasPrefix("nodeos") ? NodeosCommandLine(words.dropFirst().dropLast()) : nil
    }

    /// Nil if it is no nodeos, or has ended.
    var run: NodeosRun? {
        var run: NodeosRun? = runWithoutMounts
        guard run != nil else { return nil }
        if hasOwnRoot { run?.mounts = mounts }
        // One that has ended meanwhile has shown only a part, which must not replace a whole record.
        return commandLine == nil ? nil : run
    }

    /// A search for a file asks each nodeos of the machine, and a container's mounts take long to compare.
    private var runWithoutMounts: NodeosRun? {
        guard let line = commandLine else { return nil }
        let pairs: [[Substring]] = read("environ").split(separator: "\0").map { $0.split(separator: "=", maxSplits: 1) }
        let environment: [String: String] = Dictionary(
            pairs.filter { $0.count == 2 }.map { (String($0[0]), String($0[1])) }
        ) { $1 }
        // An upgrade may have replaced the file.
        var run: NodeosRun = NodeosRun(program: target(of: "exe")?.replacing(/\x20\(deleted\)$/, with: ""), line: line)
        run.workingFolder = workingFolder
        (run.variables, run.account) = (environment.filter { NodeosLaunch.variables.contains($0.key) }, account)
        run.home = environment["HOME"] ?? (hasOwnRoot ? nil : run.account?.home)
        return run.account == nil ? nil : run
    }

    /// Whether it is a nodeos, and its file can be its own. Any user can start a program of that name with any arguments,
    /// and root must not read or replace /etc/shadow for it.
    var mayUseItsFile: Bool {
        var status: stat = stat()
        guard let file = configFile, let user = account?.user, stat(file, &status) == 0 else { return false }
        let isReadable: Bool = status.st_mode & 0o004 != 0 || status.st_mode & 0o040 != 0 && isInGroup(status.st_gid)
        return [0, status.st_uid].contains(user) || isReadable && file.hasSuffix(".ini")
    }

    private func isInGroup(_ group: gid_t) -> Bool {
        let others: [Substring] =
            read("status").firstMatch(of: /\nGroups:(.*)/)?.1.split(whereSeparator: \.isWhitespace) ?? []
        return account?.group == group || others.contains("\(group)")
    }

    var controlGroups: String { read("cgroup") }
    var name: String { read("comm").trimmed }
    /// For a script, that of its interpreter.
    var programName: String { target(of: "exe")?.lastPathPart ?? "" }
    /// Its parent first.
    var ancestors: [Self] {
        let chain = sequence(first: self) { $0.statistics.dropFirst().first.flatMap { pid_t($0) }.map(Self.init) }
        return chain.dropFirst().prefix { $0.id > 1 }
    }

    /// Whether prodha reaches it on loopback.
    var sharesNetwork: Bool { Self.identity(of: "/proc/\(id)/ns/net") == Self.identity(of: "/proc/self/ns/net") }

    /// Those of its file as that is now, and of its command line. Nil if it is no nodeos.
    var allOptions: EffectiveOptions? {
        guard let line = commandLine, let file = configFile.flatMap({ try? NodeosConfigFile.text(of: $0) }) else {
            return nil
        }
        return EffectiveOptions(file: file, commandLine: line.options)
    }

    /// As a path that is right here even if the process has other mounts. Nil if it is no nodeos.
    var configFile: String? { ownConfigPath.map { "/proc/\(id)/root\($0)" } }

    /// As the process itself sees it.
    private var ownConfigPath: String? { runWithoutMounts?.configFile }

    /// As the operator would name it. Nil if it is in a container, and not mounted.
    var configFileOnMachine: String? { run.flatMap { $0.onMachine($0.configFile) } }

    /// Nil unless it runs in one.
    var container: NodeosContainer? { run.flatMap(NodeosContainer.init) }

    private var mounts: ContainerMounts {
        ContainerMounts(table: read("mountinfo"), ofMachine: Self.read("/proc/self/mountinfo")) { source, target in
            Self.identity(of: source).map { $0 == Self.identity(of: "/proc/\(id)/root\(target)") } ?? false
        }
    }

    /// Its paths are those of a container.
    var hasOwnRoot: Bool { Self.identity(of: "/proc/\(id)/root") != Self.identity(of: "/") }
    /// As the process itself sees it. After a chroot, the link begins with the path of its root.
    private var workingFolder: String? {
        guard let folder = target(of: "cwd"), let root = target(of: "root") else { return nil }
        return folder.isWithin(root) ? "/\(folder.dropFirst(root.count))".resolved(in: nil) : folder
    }

    private func target(of link: String) -> String? {
        try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(id)/\(link)")
    }

    /// Empty if the process has ended.
    private func read(_ name: String) -> String { Self.read("/proc/\(id)/\(name)") }

    private static func read(_ path: String) -> String { String(decoding: contents(ofFile: path) ?? [], as: UTF8.self) }

    package static func identity(of path: String) -> [UInt]? {
        var status = stat()
        return stat(path, &status) == 0 ? [status.st_dev, status.st_ino] : nil
    }
}
