// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import NIOCore
import NIOPosix

/// The entry point of `prodha demo`: sets up signal handling and blocks until the actor has finished.
extension Demo {
    /// Returns the exit code: 0 if all checks passed, 1 if one failed or could not be made.
    public static func run(_ options: DemoOptions, environment: [String: String]) -> Int32 {
        // All threads must have the signals blocked, so this comes first.
        var signals = sigset_t()
        sigemptyset(&signals)
        for number in [SIGINT, SIGTERM, SIGHUP, SIGQUIT] { sigaddset(&signals, number) }
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        signal(SIGPIPE, SIG_IGN)
        // If the parent process left SIGCHLD ignored, no child could be waited for.
        signal(SIGCHLD, SIG_DFL)
        let demo: Demo
        do {
            demo = try Demo(options, environment)
        } catch {
            printError("\(error)")
            return 1
        }
        let waiter = NIOThreadPool(numberOfThreads: 1)
        waiter.start()
        waiter.submit { [signals] _ in
            var (signals, number) = (signals, Int32(0))
            while true { if sigwait(&signals, &number) == 0 { Task { [number] in await demo.interrupt(number) } } }
        }
        let exitCode = MultiThreadedEventLoopGroup.singleton.next().makePromise(of: Int32.self)
        Task { exitCode.succeed(await demo.run()) }
        return (try? exitCode.futureResult.wait()) ?? 1
    }

    static func printError(_ text: String) {
        try? StandardOutput.write("prodha demo: \(text)\n", to: STDERR_FILENO)
    }
}
