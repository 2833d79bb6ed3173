// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// What a standard stream of a child process is connected to.
public enum ChildStream {
    case descriptor(Int32)
    case file(String, flags: Int32, mode: mode_t = 0)
}

/// Separates a child process from the signals of its parent. The raw values are glibc's flags for `posix_spawn`.
public enum ChildIsolation: Int32 {
    case none = 0
    case processGroup = 0x02
    case session = 0x80
}

/// Starts a child process. It inherits no blocked or ignored signals: nodeos, for example, needs its timer signal.
/// - Parameter program: a path, or a name in PATH; by default the first word of `command`.
public func spawn(
    _ command: [String], program: String? = nil, environment: [String: String], isolation: ChildIsolation,
    input: ChildStream = .file("/dev/null", flags: O_RDONLY), output: ChildStream, errors: ChildStream? = nil
) throws(SystemError) -> Child {
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    posix_spawnattr_setflags(&attributes, Int16(isolation.rawValue | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
    var signals = sigset_t()
    sigemptyset(&signals)
    posix_spawnattr_setsigmask(&attributes, &signals)
    sigfillset(&signals)
    posix_spawnattr_setsigdefault(&attributes, &signals)

    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for (target, stream) in zip(STDIN_FILENO..., [input, output, errors ?? .descriptor(STDOUT_FILENO)]) {
        switch stream {
        case .descriptor(let source): posix_spawn_file_actions_adddup2(&actions, source, target)
        case .file(let path, let flags, let mode): posix_spawn_file_actions_addopen(&actions, target, path, flags, mode)
        }
    }

    let arguments = command.map { strdup($0) } + [nil]
    let variables = environment.map { strdup("\($0.key)=\($0.value)") } + [nil]
    defer { for text in arguments + variables { free(text) } }
    var pid: pid_t = 0
    let number = posix_spawnp(&pid, program ?? command[0], &actions, &attributes, arguments, variables)
    guard number == 0 else { throw SystemError(number: number) }
    return Child(id: pid)
}
