# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A group over several sites, and an ordinary nodeos outside that sees what the group's failures cost."""
import contextlib
import itertools
import random
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import antelope, chain
from .group import Group
from .keys import FinalizerKey
from .machine import Machine
from .networks import Sites
from .nodeos import DEVELOPMENT_KEY, Nodeos
from .observer import Observer
from .peer import Peer
from .results import require
from .slots import time_in, time_of
from .waiting import eventually, until
from .workspace import Workspace

# The site of the peer without a nodeos.
WITNESS = 'north'


@dataclass(frozen=True, order=True)
class Outage:
    missed_slots: int
    # The longest time without a block, in seconds.
    silence: float
    # The times of the event, and of the block that ended the silence.
    begin: float
    end: float


class Trial:
    """`sites` has the site of each peer's machine, and `distance` is the round trip between two sites, in ms.

    The first `members` peers begin the group, by default all. The others can `join`.
    """

    def __init__(self, workspace: Workspace, sites: list[str], distance: float = 0, members: int | None = None) -> None:
        self.workspace = workspace
        self.network = Sites(workspace, distance / 2000)
        self.group = Group((Peer(Machine(workspace, number, self.network, site)) for number, site in enumerate(sites, 1)), 'home')
        for peer in self.group.peers:
            peer.is_witness = peer.machine.site == WITNESS
        self.founders = Group(self.group.peers[:members], self.group.region)
        self.outside = Nodeos(Machine(workspace, len(sites) + 1, self.network, 'outside'))
        self.network.start()
        self.settings: dict[str, Any] = {}
        self.has_rival = False
        self.observer = Observer(self.outside)
        self.acknowledged: list[str] = []
        self.accounts = itertools.count()

    def begin_chain(self, settings: dict[str, Any], has_rival: bool = False, savanna: bool = False) -> None:
        """With `has_rival` the nodeos outside is a second producer. `savanna` needs Spring."""
        self.settings, self.has_rival = settings | {'nodeos': {'producers': ['eosio']} if has_rival else {}}, has_rival
        self.founders.configure(self.settings)
        finalizers = {}
        for peer in self.founders.peers:
            if savanna and not peer.is_witness:
                peer.nodeos.vote_as(label := f'finalizer{peer.id}')
                finalizers[label] = FinalizerKey(label)
            self.serve(peer)
        self.outside.add(f'producer-name = {chain.RIVAL}', 'enable-stale-production = true', DEVELOPMENT_KEY)
        self.outside.dial(*(peer.gate for peer in self.group.peers if not peer.is_witness))
        self.outside.start()
        self.observer.start()
        eventually('blocks come', lambda: (len(self.observer.arrivals) > 5, self.group.status()))
        if savanna:
            chain.activate_features(self.group.leader().nodeos)
            chain.begin_savanna(self.group.leader().nodeos, chain.finalizer_policy(len(finalizers) // 2 + 1, finalizers))
        if has_rival:
            chain.add_rival(self.outside)

    def join(self, peer: Peer) -> None:
        """Starts a peer whose file names it beside the founders."""
        Group([*self.founders.peers, peer], self.group.region).configure(self.settings | {'joins': True}, only=peer)
        self.serve(peer)

    def serve(self, peer: Peer) -> None:
        if not peer.is_witness:
            peer.nodeos.start(wait=False)
            self.workspace.repeat(lambda: self.send_transaction(peer), every=0.2)
        peer.start()

    def send_transaction(self, peer: Peer) -> None:
        _, body = peer.nodeos.transaction(antelope.account_action(antelope.account(next(self.accounts))))
        status, answer = peer.request('/v1/chain/send_transaction', body, timeout=10)
        if status == 202:
            self.acknowledged.append(answer['transaction_id'])

    # Measuring

    def is_well(self) -> tuple[bool, Any]:
        status = self.group.status()
        if status.get('verdict') != 'well':
            return False, status
        survives_a_site = self.founders.peers != self.group.peers or all(site['expendable'] for site in status['sites'])
        nodes = [(peer['status'] or {}).get('nodeos') for peer in status['peers']]
        return survives_a_site and all(node['condition'] == 'well' for node in nodes if node), status

    def round(self, what: str, act: Callable[[], object], undo: Callable[[], object] = lambda: None) -> Outage:
        eventually('the group is well', self.is_well)
        # At any moment of a slot; beside a rival, in the first four seconds of the group's turn, which begins every twelve.
        time.sleep(1 + ((random.uniform(-0.5, 3.5) - time.time() - 1) % 12 if self.has_rival else random.uniform(0, 0.5)))
        begin = time.time()
        act()
        # A planned act ends between two turns, and shows its cost in the next one.
        end = time.time() + (7 if self.has_rival and time.time() > begin + 1 else 2)
        until(f'blocks continue after this: {what}', lambda: len(self.observer.since(end)) > 2)
        undo()
        pairs = list(itertools.pairwise(self.observer.since(begin - 1)))
        silence, resumed = max((b.time - a.time, b.time) for a, b in pairs)
        missed = sum(b.slot - a.slot - 1 for a, b in pairs if b.slot > a.slot)
        print(f'{what}: {missed} slots, {silence:.2f} s', flush=True)
        return Outage(missed, silence, begin, resumed)

    def print_logs(self, outage: Outage) -> None:
        """What all peers logged from the event to the next block outside, with the time since the event."""
        lines = [(outage.end, 'outside', 'the next block')]
        for peer in self.group.peers:
            for line in peer.log().splitlines():
                stamp, _, text = line.partition(' ')
                with contextlib.suppress(ValueError):
                    if outage.begin - 0.05 <= (at := time_in(stamp.removesuffix('Z'))) <= outage.end + 0.05:
                        lines.append((at, f'peer {peer.id}', text.split(' peer=home')[0].strip()))
        for at, who, text in sorted(lines):
            print(f'  {1000 * (at - outage.begin):6.0f} ms  {who:8} {text[:150]}')

    def check(self) -> None:
        """No acknowledged transaction is lost, and no block was ever replaced outside."""
        acknowledged, end = set(self.acknowledged), time.time()
        # The outside node may lag, for example after a member that fed it has ended.
        until('a block made after the last acknowledgement is outside', lambda: time_of(self.observer.arrivals[-1].slot) > end + 2)
        blocks = list(self.observer.arrivals)
        forks = {b.height for a, b in itertools.pairwise(blocks) if b.height <= a.height}
        lost = acknowledged - {transaction for block in blocks for transaction in block.transactions}
        print(f'{len(blocks)} blocks and {len(acknowledged)} acknowledged transactions: {len(forks)} forks outside, {len(lost)} lost')
        require('no fork is seen outside', not forks, sorted(forks))
        require('transactions were acknowledged, and none is lost', acknowledged and not lost, sorted(lost)[:20])


def print_figures(what: str, outages: list[Outage]) -> None:
    if outages:
        missed, silence = [outage.missed_slots for outage in outages], [outage.silence for outage in outages]
        spread = ', '.join(f'{count} in {missed.count(count)}' for count in sorted(set(missed)))
        print(f'{what}, {len(outages)} rounds: slots missed: {spread}; silence median {statistics.median(silence):.2f} s, '
              f'longest {max(silence):.2f} s')
