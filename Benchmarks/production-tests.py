#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Repeats the production test of a group's spares, and counts what that costs at another producer's node.

The group is one of two elected producers. It is first a standby beside the former producer, then active, and then under
load. Beside Spring the chain runs Savanna, and each nodeos has a finalizer key that counts. The other producer's turns,
which have no tests, are the control. Prints a Markdown table. PRODHA_CONTRACTS is the same as for public-chain.py.

Exit codes: 0 no turn of the guarded producer lacks a block or a vote, and no test has failed; 1 otherwise; 2 usage.
"""
import argparse
import itertools
import signal
import sys
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.keys import SigningKey
from harness.machine import Machine
from harness.nodeos import Nodeos, is_spring
from harness.p2p import kept_alive
from harness.peer import Peer
from harness.results import require, say
from harness.slots import sleep_until, slot_in
from harness.waiting import until
from harness.workspace import Workspace, program
from public_chain import genesis, guarded
from public_chain.chain import elect
from public_chain.schedule import GUARDED, TURN, Schedule
from public_chain.traffic import traffic
from public_chain.votes import VoteListener

OTHER = 'bpa'
# The places in a turn at which prodha tests. A test begins about one slot earlier.
TEST_PLACES = (2, 6)
MOST_TURNS_WITHOUT_TEST = 10
HEADING = (
    '| phase | turns | tests passed | spares behind after a second | blocks lost | votes lost '
    '| control: blocks lost | control: votes lost |\n' + '|---' * 8 + '|')


@dataclass
class Row:
    phase: str
    turns: int = 0
    tests: int = 0
    behind: int = 0
    blocks: int = 0
    votes: int = 0
    control_blocks: int = 0
    control_votes: int = 0


def state_of_test(peer: Peer) -> Any:
    return until(f'peer {peer.id} answers', lambda: peer.get('status', timeout=5))['evidence']['chain']['production_test']


class Experiment:
    def __init__(self, workspace: Workspace, contracts: Path) -> None:
        self.schedule = Schedule(2)
        self.other, self.former = (Nodeos(Machine(workspace, name=name)) for name in ('other', 'former'))
        self.group = guarded.before_setup(workspace, [self.other.p2p])
        keys = [GUARDED, 'second', 'third']
        self.voters = len(keys) + 1 if is_spring(workspace.nodeos) else 0
        # The other producer's weight keeps the chain final before the group has started.
        snapshot = genesis.first_snapshot(workspace, contracts, self.schedule.producers, {OTHER: 7} | dict.fromkeys(keys, 1))
        self.other.produce_as(OTHER)
        self.other.produce_as_eosio()
        self.other.vote_as(OTHER)
        self.former.produce_as(GUARDED)
        self.former.vote_as()
        self.former.dial(self.other.p2p)
        for node in (self.other, self.former):
            if self.voters:
                node.add('production-pause-vote-timeout-ms = 0')
            node.start('--snapshot', snapshot)
        for peer, key in zip(self.group.peers, keys, strict=True):
            peer.nodeos.produce_as(GUARDED)
            peer.nodeos.vote_as(key)
        guarded.run_setup(self.group)
        self.spare_key = workspace.folder / 'spare.key'
        self.spare_key.touch(0o600)
        self.spare_keys = itertools.cycle(SigningKey(label) for label in ('first spare', 'second spare'))
        self.signer_line = '  signer:\n'
        guarded.start_as_standby(self.group, snapshot, self.other)
        elect(self.other, self.schedule.producers)
        self.listener = VoteListener(self.other.p2p, self.other.info())

    def take_over(self) -> None:
        self.schedule.wait_for_slot(OTHER, 1)
        self.former.stop()
        self.group.activate_by_files()
        self.group.wait_until_well(self.other)

    def forget_results(self) -> None:
        """A change of the signer's keys makes the tests due again."""
        key, old = next(self.spare_keys), self.signer_line
        self.spare_key.write_text(key.private_text + '\n')
        self.signer_line = f'  signer:\n    keys: [{{public_key: {key.public_text}, key_file: {self.spare_key}}}]\n'
        for peer in self.group.peers:
            peer.edit(old, self.signer_line)
            peer.send(signal.SIGHUP)

    def measure(self, phase: str, tests: int) -> Row:
        row, idle_turns, first_height = Row(phase), 0, self.other.head()
        turns = []
        passed = [state_of_test(peer)['last_pass_at'] for peer in self.group.peers]
        while row.tests < tests:
            turns.append(turn := self.schedule.next_turn(GUARDED, lead=0))
            for place in TEST_PLACES:
                sleep_until(turn + place + 1)
                row.behind += sum(peer.nodeos.head_slot() < turn + place for peer in self.group.peers)
            states = [state_of_test(peer) for peer in self.group.peers]
            require('no test fails', not any(state['failure'] for state in states), states)
            before, passed = passed, [state['last_pass_at'] for state in states]
            count = sum(old != new for old, new in zip(before, passed, strict=True))
            row.tests, idle_turns = row.tests + count, 0 if count else idle_turns + 1
            require('the spares are tested', idle_turns < MOST_TURNS_WITHOUT_TEST, states)
            say(f'{phase}: {row.tests} of {tests} tests, {row.behind} times behind')
            self.forget_results()
        until('the control turn is settled', lambda: self.other.head_slot() > turns[-1] + 2 * TURN + 2)
        blocks = (self.other.call('chain/get_block_info', {'block_num': height}) for height in range(first_height, self.other.head()))
        ids = {slot_in(block['timestamp']): block['id'] for block in blocks}
        row.turns = len(turns)
        row.blocks, row.votes = self.losses(turns, ids)
        row.control_blocks, row.control_votes = self.losses([turn + TURN for turn in turns], ids)
        print('|', ' | '.join(map(str, astuple(row))), '|', flush=True)
        return row

    def losses(self, turns: list[int], ids: dict[int, str]) -> tuple[int, int]:
        """The blocks that the chain lacks, and the strong votes that its other blocks lack."""
        blocks = votes = 0
        for slot in (turn + place for turn in turns for place in range(TURN)):
            if slot not in ids:
                blocks += 1
                say(f'slot {slot}, place {slot % TURN}, has no block')
            elif missing := self.voters - len(self.listener.strong_votes[ids[slot]]):
                votes += missing
                say(f'block {ids[slot][:16]}, place {slot % TURN}, lacks {missing} of {self.voters} votes')
        return blocks, votes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--prodha', type=program, required=True)
    parser.add_argument('--nodeos', type=program, required=True, help='Spring or Leap')
    parser.add_argument('--tests', type=int, default=200, help='half of them under load; each takes 6 s (default: %(default)s)')
    parser.add_argument('--rate', type=int, default=50, help='transfers a second under load (default: %(default)s)')
    parser.add_argument('--keep', action='store_true', help="keep the chain's folder, with all logs")
    options = parser.parse_args()
    if options.tests < 10 or options.rate < 1:
        parser.error('--tests must be at least 10, and --rate at least 1')
    contracts = genesis.contracts_folder(parser)
    with Workspace(options.prodha, options.nodeos, options.keep) as workspace:
        experiment = Experiment(workspace, contracts)
        print(HEADING)
        with kept_alive([experiment.listener]):
            rows = [experiment.measure('standby', options.tests // 10)]
            experiment.take_over()
            rows.append(experiment.measure('active', options.tests // 2 - options.tests // 10))
            with traffic(experiment.other, options.rate):
                rows.append(experiment.measure('under load', options.tests - options.tests // 2))
    return 1 if any(row.blocks or row.votes for row in rows) else 0


if __name__ == '__main__':
    sys.exit(main())
