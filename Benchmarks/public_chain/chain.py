# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A chain with elected producers, of which one is guarded and one is the plain control.

    bpa      bpb       bpc     bpd      bpe     bpf     ...
    before   GUARDED   after   before   PLAIN   after   ...

`before` and `after` are one nodeos each, so both producers follow the same node and are followed by the same node.
`outside` produces nothing. It takes the transactions, and its blocks are what the chain has kept.
"""
import bisect
from dataclasses import dataclass
from pathlib import Path

from harness.machine import Machine
from harness.nodeos import Nodeos
from harness.results import say
from harness.slots import sleep_until
from harness.waiting import until
from harness.workspace import Address, Workspace

from . import genesis, guarded
from .relays import Relays
from .schedule import GUARDED, PLAIN, TURN, Schedule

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


def elect(node: Nodeos, producers: list[str]) -> None:
    def is_elected() -> bool:
        active = node.call('chain/get_producer_schedule')['active']['producers']
        return [producer['producer_name'] for producer in active] == producers
    node.push('the vote is cast', [genesis.vote(producers)])
    until('the elected producers are in the schedule', is_elected, ELECTION_SECONDS)


class Chain:
    def __init__(self, workspace: Workspace, contracts: Path, layout: Layout) -> None:
        self.layout = layout
        self.relays = Relays(workspace)
        self.schedule = Schedule(layout.producers)
        others = [producer for producer in self.schedule.producers if producer not in (GUARDED, PLAIN)]
        self.producers_at = {'before': others[0::2], 'after': others[1::2], 'plain': [PLAIN]}
        # A node votes once, with the weight of all its producers: two cores cannot verify 21 votes at each of 7 nodes.
        finalizers = {GUARDED: 1} | {producers[0]: len(producers) for producers in self.producers_at.values()}
        self.first_snapshot = genesis.first_snapshot(workspace, contracts, self.schedule.producers, finalizers)
        self.outside, self.after, self.before, self.plain = (
            Nodeos(Machine(workspace, name=name)) for name in ('outside', 'after', 'before', 'plain'))
        # Delays are measured at this node, which would have its own machine. Otherwise they would mostly show how many of
        # the other nodeos check the same block at that moment: two more after a block of the group.
        self.after.niceness = -20
        self.start_other_nodes()
        self.first_height = self.outside.head() + 1
        self.before.call('producer/resume')
        self.group = guarded.before_setup(workspace, self.links(GUARDED, self.outside, self.after, self.before))
        for peer in self.group.peers:
            peer.nodeos.produce_as(GUARDED)
            # The first machine has the finalizer key that the chain counts.
            peer.nodeos.vote_as(GUARDED if peer.id == 1 else peer.machine.name)
        self.unguarded_config = self.group[1].nodeos.config
        guarded.run_setup(self.group)
        if layout.relays_local_links:
            guarded.relay_local_links(self.group, self.relays)
        if layout.peer_round_trip:
            guarded.move_apart(self.group, self.relays, layout.peer_round_trip)
        guarded.begin(self.group, self.first_snapshot, self.outside)
        elect(self.outside, self.schedule.producers)
        say(f'the group is one of {layout.producers} elected producers')

    def links(self, sender: str, *nodes: Nodeos) -> list[Address]:
        """The addresses at which `sender` dials these nodes."""
        distance = self.layout.distance
        return [self.relays.route(sender, node.p2p, distance) if distance else node.p2p for node in nodes]

    def start_other_nodes(self) -> None:
        for node in (self.before, self.after, self.plain):
            producers = self.producers_at[node.machine.name]
            node.vote_as(producers[0])
            for producer in producers:
                node.produce_as(producer)
        self.before.produce_as_eosio()
        self.before.add('pause-on-startup = true')
        self.outside.vote_as()
        self.after.dial(*self.links('after', self.outside))
        self.before.dial(*self.links('before', self.outside, self.after))
        self.plain.dial(*self.links(PLAIN, self.outside, self.after, self.before))
        for node in (self.outside, self.after, self.before, self.plain):
            node.start('--snapshot', self.first_snapshot)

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
