#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What the failures of a producer cost, as an ordinary node of the chain sees them: time slots without a block. Three machines with
a real nodeos each, in network namespaces. For the worst round of each kind it prints what all peers logged until the next block.
Beside Spring, the chain runs Savanna.

Needs root, nftables, iproute2 and /dev/net/tun; PRODHA and PRODHA_NODEOS name the programs.
"""
import argparse
import json
import signal
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.nodeos import is_spring
from harness.outages import Outage, Trial, print_figures
from harness.peer import Peer
from harness.results import Tally
from harness.workspace import Workspace

# What happens to the leader.
KINDS: dict[str, Callable[[Trial, Peer], object]] = {
    'prodha transfer': lambda _, leader: leader.prodha('transfer', '--yes', must=True),
    'prodha ends by SIGTERM': lambda _, leader: leader.stop(),
    'nodeos is killed': lambda _, leader: leader.nodeos.kill(),
    'prodha is killed': lambda _, leader: leader.kill(),
    'both are killed': lambda _, leader: kill_both(leader),
    'the machine freezes': lambda _, leader: freeze_both(leader),
    'the machine is cut off': lambda trial, leader: trial.network.lose(leader.machine.site),
    'nodeos hangs': lambda _, leader: leader.nodeos.freeze(),
}


def kill_both(peer: Peer) -> None:
    """The peer must get no time to notice the end of its nodeos."""
    peer.nodeos.send(signal.SIGKILL)
    peer.kill()


def freeze_both(peer: Peer) -> None:
    peer.freeze()
    peer.nodeos.freeze()


def mend(trial: Trial, peer: Peer) -> None:
    """Undoes any of the kinds. A nodeos that was killed reads its blocks again."""
    trial.network.restore(peer.machine.site)
    for daemon in (peer, peer.nodeos):
        if daemon.is_frozen:
            daemon.thaw()
    if not peer.nodeos.is_running:
        peer.nodeos.start('--replay-blockchain', wait=False)
    if not peer.is_running:
        peer.start()


def measure(trial: Trial, kind: str) -> Outage:
    leader = trial.group.leader()
    return trial.round(kind, partial(KINDS[kind], trial, leader), partial(mend, trial, leader))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=5, help='of each kind')
    parser.add_argument('--only', nargs='*', choices=KINDS, default=list(KINDS), metavar='KIND', help=', '.join(KINDS))
    parser.add_argument('--settings', type=json.loads, default={'logging_level': 5}, help='more keys for every file, as JSON')
    parser.add_argument('--rival', action='store_true', help='a second producer has every other turn')
    options = parser.parse_args()
    tally = Tally()
    with tally.reported(), Workspace() as workspace:
        trial = Trial(workspace, ['a', 'b', 'c'])
        trial.begin_chain(options.settings, options.rival, savanna=is_spring(workspace.nodeos))
        results = {}
        for kind in options.only:
            results[kind] = [measure(trial, kind) for _ in range(options.rounds)]
            trial.print_logs(max(results[kind]))
        trial.check()
        for kind, outages in results.items():
            print_figures(kind, outages)
            tally.passed += len(outages)


main()
