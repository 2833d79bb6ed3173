#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What the failures of a producer cost, as an ordinary node of the chain sees them: time slots without a block. Three machines with
a real nodeos each, in network namespaces. For the worst round of each kind it prints what all peers logged until the next block.
Beside Spring, the chain runs Savanna.

Needs root, iproute2 and /dev/net/tun; PRODHA and PRODHA_NODEOS name the programs.
"""
import argparse
import json
import os
import signal
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'Tests', 'System', 'Hosts'))
from guarded import Group, figures  # noqa: E402
from chain import is_spring  # noqa: E402
from machines import PATIENCE, workshop  # noqa: E402


def kill(process, number=signal.SIGKILL):
    os.killpg(process.pid, number)


def start_again(group, leader):
    """What has ended. A nodeos that was killed reads its blocks again."""
    if leader.nodeos.poll() is not None:
        leader.start_nodeos(group.nodeos, os.path.join(leader.folder, 'config.ini'), '--replay-blockchain')
    if leader.process.poll() is not None:
        leader.start()


def freeze(leader, number, *processes):
    leader.is_frozen = number == signal.SIGSTOP and leader.process in processes
    for process in processes:
        kill(process, number)


def transfer(group, leader):
    code, text = leader.prodha('transfer', '--yes')
    if code:
        raise SystemExit(f'FAIL transfer: exit {code}: {text}')


# What happens to the leader, and what ends it.
KINDS = {
    'prodha transfer': (transfer, lambda group, leader: None),
    'prodha ends by SIGTERM': (lambda group, leader: (leader.process.terminate(), leader.process.wait(PATIENCE)), start_again),
    'nodeos is killed': (lambda group, leader: kill(leader.nodeos), start_again),
    'prodha is killed': (lambda group, leader: kill(leader.process), start_again),
    'both are killed': (lambda group, leader: (kill(leader.nodeos), kill(leader.process)), start_again),
    'the machine freezes': (lambda group, leader: freeze(leader, signal.SIGSTOP, leader.process, leader.nodeos),
                            lambda group, leader: freeze(leader, signal.SIGCONT, leader.process, leader.nodeos)),
    'the machine is cut off': (lambda group, leader: group.network.lose(leader.site),
                               lambda group, leader: group.network.find(leader.site)),
    'nodeos hangs': (lambda group, leader: freeze(leader, signal.SIGSTOP, leader.nodeos),
                     lambda group, leader: freeze(leader, signal.SIGCONT, leader.nodeos)),
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=5, help='of each kind')
    parser.add_argument('--only', nargs='*', choices=KINDS, default=list(KINDS), metavar='KIND', help=', '.join(KINDS))
    parser.add_argument('--settings', type=json.loads, default={'logging_level': 5}, help='more keys for every file, as JSON')
    parser.add_argument('--rival', action='store_true', help='a second producer has every other turn')
    options = parser.parse_args()
    with workshop() as (folder, nodeos), Group(
            f'{folder}/group', ['a', 'b', 'c'], nodeos, 0, options.settings, has_rival=options.rival, savanna=is_spring(nodeos)) as group:
        results = {}
        for kind in options.only:
            act, undo = KINDS[kind]
            worst = None
            for _ in range(options.rounds):
                leader = group.leader()
                result = group.round(kind, lambda: act(group, leader), lambda: undo(group, leader))
                results.setdefault(kind, []).append(result)
                if worst is None or result > worst[0]:
                    worst = (result, group.story)
            group.tell(*worst[1])
        group.check()
        for kind, rounds in results.items():
            figures(kind, rounds)


main()
