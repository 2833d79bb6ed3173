// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Glibc
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Raft
import ReplicatedState
import Storage
import Transport
import Vocabulary

/// Runs one peer until a signal ends it. The exit codes are those of sysexits.h.
public struct Daemon {
    public enum Exit {
        public static let impossibleState: Int32 = 70
        public static let diskFailed: Int32 = 74
        public static let inUse: Int32 = 75
        public static let badConfiguration: Int32 = 78
    }

    /// Limit for an orderly end after leadership was handed over.
    private static let stopSeconds = 5.0
    /// systemd kills what has not ended after 90 s.
    private static let longestTurnWait = 30

    private let services: NIOLoopBound<Services>
    private let signals: sigset_t
    private let logger: Logger

    /// - Parameters:
    ///   - versions: those of this build. Others are only for tests.
    ///   - overrides: those with which `file` was loaded.
    ///   - service: reads nodeos's unit. It may block.
    ///   - reload: reads the configuration file again. Returns nil if it has errors, after reporting them.
    public static func run(
        _ file: Configuration, environment: [String: String], versions: Versions = .current,
        overrides: ConfigurationLoader.Overrides = .init(),
        service: @escaping @Sendable () -> NodeosServiceFacts = { NodeosServiceFacts() },
        reload: () -> Configuration?
    ) -> Int32 {
        let start: StartingConfiguration = StartingConfiguration(file)
        let configuration: Configuration = start.withTopology
        let logger = makeLogger(configuration)
        umask(0o027)
        preventCoreDumps()
        raiseOpenFileLimit()
        raisePriority()
        let signals = blockSignals()
        var settings = NodeSettings(configuration, listedRegions: file.otherRegions, versions: versions)
        let attachment: AttachmentSettings?
        var security: Security
        do {
            security = try Security(configuration)
            attachment = try AttachmentSettings(configuration)
        } catch {
            logger.error("\(error)")
            return Exit.badConfiguration
        }
        do {
            let directory = try DataDirectory(path: configuration.dataDirectory)
            if let link = configuration.linkToDataDirectory {
                do { try directory.link(from: link) } catch {
                    logger.warning(
                        "a start in another folder will not find this peer's data, so set data_dir to \(directory.path): \(error)"
                    )
                }
            }
            let marks = MarkerFiles(directory: directory.path)
            try marks.setDataAsideIfMarked()
            try start.makeRootSecret()
            security.access.rootTokenHash = Access.rootTokenHash(of: configuration)
            if marks.mustJoin { settings.raft.joins = true }
            settings.replica.supersededBy = marks.supersededBy
            let shape = GroupShape(id: settings.raft.id, peers: settings.raft.peers, quorum: settings.raft.quorum)
            let store = try Store(directory: directory, shape: shape, format: versions.store)
            let recovery = try Recovery(
                from: store, settings: settings.raft, options: settings.replica,
                randomSeed: .random(in: .min ... .max), at: Clock.now())
            let state = recovery.replica.state
            // The other way round, the leader changes the group once all files have nodeos.producers.
            if state.producers == .several, settings.replica.producers == .sole,
                !recovery.replica.groupMembers.isWitness(settings.raft.id)
            {
                logger.error(
                    """
                    the group holds \(state.producers.text), the configuration says \
                    \(settings.replica.producers.text). A group cannot go back to that: put nodeos.producers back as \
                    it was, or start a new group with empty data
                    """)
                return Exit.badConfiguration
            }
            if state.members?.wasRemoved(settings.raft.id) == true {
                logger.error("\(configuration.adviceAfterRemoval)")
                return Exit.badConfiguration
            }
            let timeline: Timeline = Timeline(TimelineFile(directory: directory.path), logger: logger)
            settings.startedAt = Clock.now()
            let eventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
            // The store's thread reports to the node, which can only be created after it.
            let receiver = NIOLoopBoundBox.makeEmptyBox(valueType: Node.self, eventLoop: eventLoop)
            let thread = StoreThread(store: store, measuresDisk: true) { report in
                eventLoop.execute { receiver.value?.stored(report) }
            }
            let services = try eventLoop.submit { [settings, security] in
                let node = Node(
                    eventLoop: eventLoop, settings: settings, replica: recovery.replica,
                    store: thread, timeline: timeline, logger: logger)
                receiver.value = node
                let origin = FileProbe.Origin(overrides: overrides, environment: environment, service: service)
                let services = try Services(node, start: start, security: security, nodeos: attachment, origin: origin)
                return NIOLoopBound(services, eventLoop: eventLoop)
            }.wait()
            return try Daemon(services: services, signals: signals, logger: logger).serve(thread, timeline, reload)
        } catch {
            logger.error("\(error)")
            return exitCode(error)
        }
    }

    private func serve(_ store: StoreThread, _ timeline: Timeline, _ reload: () -> Configuration?) throws -> Int32 {
        do {
            defer {
                // The store holds the lock of the data directory, so it stops last.
                timeline.close()
                store.stop(withinSeconds: Self.stopSeconds)
            }
            guard try start() else {
                logger.notice("stopped before the start had ended")
                return 0
            }
            releasePagesOfStart()
            handleSignalsUntilShutdown(reload)
            // For systemd, a peer that starts again keeps running.
            if try !onEventLoop({ $0.startsAgain }) { try onEventLoop { $0.systemd }.stopping() }
            logger.notice("shutting down")
            try onEventLoop { $0.stop() }.wait()
        }
        logger.notice("stopped")
        if try onEventLoop({ $0.startsAgain }) { throw Self.startAgain() }
        // After this exit code, systemd does not start the peer again.
        return try onEventLoop { $0.peer.membership.wasRemoved } ? Exit.badConfiguration : 0
    }

    /// Returns false if a signal asks for the end while the start takes long, as it does if a listener's name does not resolve.
    private func start() throws -> Bool {
        let started = try onEventLoop { $0.start() }
        let hasEnded = ConditionLock(value: false)
        started.whenComplete { _ in
            hasEnded.lock()
            hasEnded.unlock(withValue: true)
        }
        var pending = sigset_t()
        while !hasEnded.lock(whenValue: true, timeoutSeconds: 1) {
            sigpending(&pending)
            if sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1 { return false }
        }
        hasEnded.unlock()
        try started.wait()
        return true
    }

    /// Replaces this process with a new one of the same id and arguments. Returns only if that fails.
    private static func startAgain() -> any Error {
        let arguments = CommandLine.arguments.map { strdup($0) } + [nil]
        // The link works even after an upgrade has replaced the program, but would name the process "exe".
        if let path = realpath("/proc/self/exe", nil) { execv(path, arguments) }
        execv("/proc/self/exe", arguments)
        return PlainError("this peer could not start again by itself: start it")
    }

    private func onEventLoop<Value: Sendable>(_ work: @escaping @Sendable (Services) -> Value) throws -> Value {
        try services.eventLoop.submit { [services] in work(services.value) }.wait()
    }

    private func handleSignalsUntilShutdown(_ reload: () -> Configuration?) {
        var signals = signals
        let log = LogFile()
        var signal: Int32 = 0
        // A script that has started this program with `exec` may have left children behind.
        ChildProcesses.reapOrphans()
        while signal != SIGTERM, signal != SIGINT {
            guard sigwait(&signals, &signal) == 0 else { continue }
            if signal == SIGCHLD { ChildProcesses.reapOrphans() }
            if signal == SIGHUP { apply(reload()) }
            if signal == SIGUSR1 {
                let outcome = log.reopen()
                logger.notice("SIGUSR1: \(outcome)")
            }
        }
        waitForEndOfTurn()
        // One more signal ends the process immediately. PID 1 receives only the signals that it has a handler for.
        if getpid() == 1 {
            for number in [SIGTERM, SIGINT] { Glibc.signal(number) { _exit(128 + $0) } }
        }
        pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    }

    private func apply(_ configuration: Configuration?) {
        guard let configuration else {
            return logger.error("the configuration file has errors; the previous settings remain in force")
        }
        logger.notice("reloaded \(configuration.file)")
        do {
            let security = try Security(configuration.withTopology(of: onEventLoop { $0.peer.live.shared }))
            services.eventLoop.execute { [services] in services.value.renew(security, configuration) }
        } catch {
            logger.error("\(error); the previous tokens and certificates remain in force")
        }
        do {
            if let keys = try AttachmentSettings(configuration)?.signer?.keys {
                services.eventLoop.execute { [services] in services.value.renew(keys, configuration) }
            }
        } catch {
            logger.error("\(error); the previous signing keys remain in force")
        }
        services.eventLoop.execute { [services] in services.value.peer.reload(configuration) }
    }

    /// Lets the producer finish its turn, so that restarting the leader costs no block. Another signal ends the wait.
    private func waitForEndOfTurn() {
        var remaining: Duration { (try? onEventLoop { $0.peer.attachment?.turnEndsIn }) ?? .zero }
        let seconds = Int(remaining.inSeconds.rounded(.up))
        guard seconds > 0 else { return }
        logger.notice("ends in \(seconds) s, after the turn of its producer; another signal ends it now")
        var signals = signals
        let deadline = Clock.now() + .seconds(Self.longestTurnWait)
        while Clock.now() < deadline, remaining > .zero {
            var slice = timespec(tv_sec: 0, tv_nsec: 50_000_000)
            if [SIGTERM, SIGINT].contains(sigtimedwait(&signals, nil, &slice)) { return }
        }
    }

    private static func makeLogger(_ configuration: Configuration) -> Logger {
        let level: Logger.Level =
            switch configuration.loggingLevel {
            case .error: .error
            // Changes of leader and operators' actions must appear at the default level.
            case .warning: .notice
            case .info: .info
            case .debug: .debug
            case .all: .trace
            }
        let secrets = configuration.secrets
        var logger = Logger(label: "prodha") { _ in LineLogHandler(level: level, secrets: secrets) }
        logger[metadataKey: "peer"] = "\(configuration.regionName)/\(configuration.selfID)"
        return logger
    }

    /// Memory holds keys and tokens. The kernel ignores a limit of 0 if it pipes dumps to a program such as apport, but takes
    /// 1 as an order to write none. Where that limit cannot be set or does not count, the filter leaves all memory out.
    ///
    /// `PR_SET_DUMPABLE` would also hide this process's entries in /proc from `prodha reload`, which runs as the same user.
    private static func preventCoreDumps() {
        let core = __rlimit_resource_t(RLIMIT_CORE.rawValue)
        var limit = rlimit()
        if getrlimit(core, &limit) == 0 {
            limit.rlim_cur = min(1, limit.rlim_max)
            _ = setrlimit(core, &limit)
        }
        let filter = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC)
        guard filter >= 0 else { return }
        _ = write(filter, "0", 1)
        close(filter)
    }

    private static func raiseOpenFileLimit() {
        let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard getrlimit(files, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        // If the system refuses, the old limit remains, and `NodeAPI.maxConnections` takes that into account.
        _ = setrlimit(files, &limit)
    }

    /// Every block waits for this process twice, so on a busy machine it must not queue behind nodeos. The systemd unit
    /// sets the same value; this is for containers and other supervisors. A niceness that the operator chose stays. Call
    /// it before any thread is started, because on Linux each thread has its own value and inherits it.
    private static func raisePriority() {
        let process = __priority_which_t(PRIO_PROCESS.rawValue)
        guard getpriority(process, 0) == 0 else { return }
        // This needs root or CAP_SYS_NICE.
        _ = setpriority(process, 0, -10)
    }

    private static func blockSignals() -> sigset_t {
        var signals = sigset_t()
        sigemptyset(&signals)
        for signal in [SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGCHLD] { sigaddset(&signals, signal) }
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        signal(SIGPIPE, SIG_IGN)
        // If the parent has ignored it, the system would discard the exit status of every hook.
        signal(SIGCHLD, SIG_DFL)
        // It is received by `sigwait` nevertheless, and harmless while the process ends.
        signal(SIGUSR1, SIG_IGN)
        // A violated invariant traps after it has printed the facts.
        for trap in [SIGILL, SIGTRAP] { signal(trap) { _ in _exit(Exit.impossibleState) } }
        return signals
    }

    static func exitCode(_ error: any Error) -> Int32 {
        switch error {
        case StoreError.inUse: Exit.inUse
        case StoreError.otherGroup, StoreError.newerFormat, TransportError.tlsFiles: Exit.badConfiguration
        case is StoreError: Exit.diskFailed
        // A port or the nodeos is in use, or an address does not belong to this machine.
        default: Exit.inUse
        }
    }
}
