// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import DemoAndBench

struct DemoCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Watch two regions of three peers survive the deaths of leaders and a region.",
        discussion: """
            Starts two regions of three peers each on this machine, and commits a block every half second in the active region. \
            It kills the leader, shows which peer takes over and how long there was no block, and starts the dead peer again. \
            Then it switches the active region with prodha failover: to the other region, back, and by force after it has killed \
            all peers of the active region. That region comes back as standby and reports which blocks only it has. All of this \
            repeats until ^C. You can also kill peers yourself: the screen shows the process ids. \
            On a terminal there is a live screen, elsewhere a line for each event. \
            At the end the logs of all peers are compared. They must contain one chain and all acknowledged blocks, except those \
            that were reported as lost. \
            With --sites there is one group over three sites, two peers in each of two and a witness in the third. The leader dies, \
            and then its whole site. \
            With --nodeos there is one region, and each peer guards a real nodeos. The group is one of three producers: another \
            nodeos, which is linked to the peers' gates only, makes the blocks of the other two. The screen shows the group's \
            turns as they fill. In the middle of a turn the leader dies together with its nodeos, and at the end the chains of \
            all nodeos are compared, too. \
            A second ^C ends the command at once, without comparing anything.

            Examples:
              prodha demo
              prodha demo --sites
              prodha demo --nodeos /usr/bin/nodeos --duration 60


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done:
                            "no height has two blocks and no acknowledged block is missing, except those that were reported as lost",
                        .failed: "otherwise, or if it could not run",
                    ]))

    @OptionGroup var options: DemoOptions

    func run() throws {
        throw ExitCode(Demo.run(options, environment: Invocation.current.environment))
    }
}
