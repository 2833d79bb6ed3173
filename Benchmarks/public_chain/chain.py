# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A chain with elected producers, of which one is guarded and one is the plain control.

    bpa      bpb       bpc     bpd      bpe     bpf     ...
    before   GUARDED   after   before   PLAIN   after   ...

`before` and `after` are one nodeos each, so both producers follow the same node and are followed by the same node.
`outside` produces nothing. It takes the transactions, and its blocks are what the chain has kept.
"""
import bisect
from dataclasses import dataclass

from . import genesis
from .group import GuardedGroup
from .network import Network
from .nodeos import Nodeos
from .schedule import GUARDED, PLAIN, TURN, Schedule, sleep_until
from .waiting import say, until
from .workspace import Workspace, with_niceness, written

# A turn is counted when the next producer's turn is half over, so that a fork at the hand-over has been decided.
SETTLING_SLOTS = TURN // 2
ELECTION_SECONDS = 300


@dataclass(frozen=True)
class Layout:
    producers: int = 6
    # Seconds from one producer's node to another's. Without any, the links need no relay, which would take CPU.
    distance: float = 0.0
    # Seconds from one peer of the group to another, and back.
    peer_round_trip: float = 0.0
    # Whether a scenario can delay what a prodha passes to its nodeos.
    relays_local_links: bool = False


class Chain:
    def __init__(self, workspace: Workspace, layout: Layout) -> None:
        self.layout = layout
        self.network = Network(workspace)
        self.schedule = Schedule(layout.producers)
        others = [producer for producer in self.schedule.producers if producer not in (GUARDED, PLAIN)]
        self.producers_at = {'before': others[0::2], 'after': others[1::2], 'plain': [PLAIN]}
        # A node votes once, with the weight of all its producers: two cores cannot verify 21 votes at each of 7 nodes.
        finalizers = {GUARDED: 1} | {producers[0]: len(producers) for producers in self.producers_at.values()}
        self.first_snapshot = genesis.first_snapshot(workspace, self.schedule.producers, finalizers)
        self.outside, self.after, self.before, self.plain = (
            Nodeos(workspace, title) for title in ('outside', 'after', 'before', 'plain'))
        # Delays are measured at this node, which would have its own machine. Otherwise they would mostly show how many of
        # the other nodeos check the same block at that moment: two more after a block of the group.
        self.after.launcher = with_niceness(-20)
        self.start_other_nodes()
        self.first_height = self.outside.head() + 1
        self.before.call('producer/resume')
        self.group = GuardedGroup(workspace, self.outside, self.links(GUARDED, self.outside, self.after, self.before))
        if layout.relays_local_links:
            self.group.relay_local_links(self.network)
        if layout.peer_round_trip:
            self.group.move_apart(self.network, layout.peer_round_trip)
        self.group.begin(self.first_snapshot)
        self.elect()
        say(f'the group is one of {layout.producers} elected producers')

    def links(self, sender: str, *nodes: Nodeos) -> list[str]:
        """The lines of a config.ini with which `sender` dials these nodes."""
        distance = self.layout.distance
        addresses = (self.network.route(sender, node.p2p, distance) if distance else node.p2p for node in nodes)
        return [f'p2p-peer-address = {written(address)}' for address in addresses]

    def start_other_nodes(self) -> None:
        for node in (self.before, self.after, self.plain):
            producers = self.producers_at[node.title]
            node.vote_as(producers[0])
            for producer in producers:
                node.produce_as(producer)
        self.before.produce_as_eosio()
        self.outside.lines.append('read-only-threads = 0')
        self.after.lines += self.links('after', self.outside)
        self.before.lines += ['pause-on-startup = true', *self.links('before', self.outside, self.after)]
        self.plain.lines += self.links(PLAIN, self.outside, self.after, self.before)
        for node in (self.outside, self.after, self.before, self.plain):
            node.start('--snapshot', self.first_snapshot)

    def elect(self) -> None:
        def is_elected() -> bool:
            active = self.outside.call('chain/get_producer_schedule')['active']['producers']
            return [producer['producer_name'] for producer in active] == self.schedule.producers
        self.outside.push('the vote is cast', [genesis.vote(self.schedule.producers)])
        until('the elected producers are in the schedule', is_elected, ELECTION_SECONDS)

    def next_turns(self, rounds: int) -> list[int]:
        """The guarded producer's coming turns."""
        first = self.schedule.next_turn(GUARDED)
        return [first + index * self.schedule.round for index in range(rounds)]

    def kept(self, turn: int) -> int:
        """How many blocks of a turn the chain has kept. Waits until the turn is over."""
        sleep_until(turn + TURN + SETTLING_SLOTS)
        until('the chain has gone beyond the turn', lambda: self.outside.head_slot() >= turn + TURN)
        heights = range(self.first_height, self.outside.head())
        start, end = (bisect.bisect_left(heights, slot, key=self.outside.slot_of) for slot in (turn, turn + TURN))
        return end - start

    def kept_by_both(self, turns: list[int]) -> tuple[list[int], list[int]]:
        """The blocks kept of these guarded turns, and of the plain turn that follows each."""
        controls = [self.schedule.turn_after(turn, PLAIN) for turn in turns]
        sleep_until(max(controls) + TURN + SETTLING_SLOTS)
        return [self.kept(turn) for turn in turns], [self.kept(turn) for turn in controls]
