# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The group among 21 producers while its peers fail, one at a time. The plain producer is left alone."""
import enum
import itertools
import math
import threading
import time

from harness.results import say
from harness.slots import SLOT_SECONDS, sleep_until, time_of
from harness.waiting import NO_ANSWER

from .chain import Chain
from .relays import in_background
from .report import Row, blocks_row
from .schedule import TURN

SNAPSHOT_PAUSE_SECONDS = 30
# When the faults between two turns happen, in slots from the start of the first.
BETWEEN_TURNS = (7 * TURN, 14 * TURN)


class Fault(enum.Enum):
    KILL = 'prodha is killed'
    RESTART = 'prodha is restarted'
    SNAPSHOT = 'nodeos is started from a snapshot'


# Each fault, first at the leader and then at a follower.
FAULTS = [(fault, at_leader) for at_leader in (True, False) for fault in Fault]


class Soak:
    def __init__(self, chain: Chain) -> None:
        self.chain = chain
        self.snapshot = chain.first_snapshot
        self.done = threading.Event()
        self.faults = 0
        self.killed_leaders = 0

    def renew_snapshot(self) -> None:
        """A snapshot takes up to three minutes, so a fault uses the last one that is ready."""
        while not self.done.is_set():
            try:
                self.snapshot = self.chain.outside.snapshot()
            except NO_ANSWER as error:
                if not self.done.is_set():
                    say(f'faults continue with an older snapshot, because a new one failed: {error}')
            self.done.wait(SNAPSHOT_PAUSE_SECONDS)

    def inflict(self, fault: Fault, at_leader: bool, when: str) -> None:
        """Returns when the group has recovered."""
        group, start = self.chain.group, time.monotonic()
        peer = group.leader() if at_leader else group.followers()[self.faults % 2]
        say(f'{when}, {"leader" if at_leader else "follower"} {peer.id}: {fault.value}')
        self.faults += 1
        if fault is Fault.SNAPSHOT:
            peer.nodeos.restart_from(self.snapshot)
        else:
            if fault is Fault.KILL:
                peer.kill()
                self.killed_leaders += at_leader
            else:
                peer.stop()
            # The others must continue without it.
            group.leader()
            peer.start()
        group.wait_until_well(self.chain.outside)
        say(f'every peer is well after {time.monotonic() - start:.1f} s')

    def run(self, turns: list[int]) -> None:
        in_turn, between_turns = itertools.cycle(FAULTS), itertools.cycle(reversed(FAULTS))
        for index, turn in enumerate(turns):
            # A fault in the turn hits another of its blocks in each round.
            place = 2 + index % 7
            sleep_until(turn + place)
            self.inflict(*next(in_turn), when=f'{time.time() - time_of(turn):.1f} s into the turn')
            say(f'the chain has kept {self.chain.kept(turn)} blocks of the turn')
            for place in BETWEEN_TURNS if turn != turns[-1] else ():
                sleep_until(turn + place)
                self.inflict(*next(between_turns), when='between turns')


def soak(chain: Chain, minutes: float) -> list[Row]:
    """The time from the first turn to the last is `minutes`, rounded up to whole rounds."""
    turns = chain.next_turns(1 + math.ceil(60 * minutes / (chain.schedule.round * SLOT_SECONDS)))
    run = Soak(chain)
    in_background(run.renew_snapshot)
    try:
        run.run(turns)
    finally:
        run.done.set()
    measured = (f'blocks a turn as one of {chain.layout.producers}, with {run.faults} faults; '
                f'{run.killed_leaders} of them killed a leader, and may cost a block each')
    return [blocks_row(measured, *chain.kept_by_both(turns), allowance=run.killed_leaders)]
