# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Regions with real nodeos and the unchanged files of `prodha setup`, on a chain with a node outside."""
import contextlib
import itertools
import json
import shutil
import signal
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from . import antelope, chain
from .audit import Loss, violations
from .broker import Broker
from .clients import Clients, HTTPClients, QueueClients
from .group import Group, follows
from .keys import FinalizerKey, SigningKey
from .machine import Machine
from .networks import Sites, Switch
from .nodeos import Nodeos
from .observer import Arrival, Observer, height_of
from .ordinary import API_PORT
from .peer import Peer
from .results import Failure, require
from .slots import SLOT_SECONDS, TURN_SLOTS, time_of
from .waiting import eventually, until
from .workspace import PROJECT, Workspace

# With three other producers, 18 s pass between two turns of the group, which is well above `return_gate_ms`.
OTHERS = ('eosio', 'alice', 'bob')
ROUND_SECONDS = (len(OTHERS) + 1) * TURN_SLOTS * SLOT_SECONDS
# Seconds, for whatever must come about. A busy machine may miss a few rounds.
PATIENCE = 6 * ROUND_SECONDS
FULL_BLOCK_BYTES = 40_000
# Where blocks are to be empty, a small transaction comes only in every fourth one.
SMALL_TRANSACTION_BYTES, SMALL_TRANSACTION_SECONDS = 8, 2
# Shorter than a planned switch, so that some of their transactions meet it.
OTHER_CLIENTS_SECONDS = 0.7
# Until the peers of a region that is cut off call their links dead.
NEW_BRANCH_SECONDS = 20
# The exit code of a command that has changed nothing.
REFUSED = 3
# That of `prodha run`. On a shared computer, six busy peers would otherwise keep nodeos from making its blocks.
NICENESS = -10


@dataclass(frozen=True)
class Deployment:
    is_sole_producer: bool
    # Each region has two nodeos and a witness instead of three nodeos.
    has_witness: bool
    # Spring with Savanna instead of Leap.
    has_savanna: bool
    has_full_blocks: bool


class Regions:
    """The east is activated first. `distance` is the round trip between the regions and to the node outside, in ms."""

    def __init__(self, workspace: Workspace, deployment: Deployment, distance: float = 0, has_queue: bool = False,
                 count: int = 2) -> None:
        self.workspace, self.deployment = workspace, deployment
        self.network = Sites(workspace, distance / 2000) if distance else Switch(workspace)
        self.groups = [
            Group((Peer(Machine(workspace, first + offset, self.network, name), 1 + offset) for offset in range(3)), name)
            for name, first in (('east', 1), ('west', 4), ('north', 11))[:count]]
        for group in self.groups:
            group[3].is_witness = deployment.has_witness
            for peer in group.peers:
                peer.machine.limit_unsent_data()
        # As the operator last saw them. Clients are sent to the active region.
        self.active, self.standby = self.groups[:2]
        self.producer = 'eosio' if deployment.is_sole_producer else 'yourbp'
        self.outside = Nodeos(Machine(workspace, 9, self.network, 'outside', name='outside'))
        for node in (self.outside, *(peer.nodeos for peer in self.guards)):
            node.niceness = NICENESS
        self.observer = Observer(self.outside)
        size = FULL_BLOCK_BYTES if deployment.has_full_blocks else SMALL_TRANSACTION_BYTES
        self.clients = HTTPClients("the active region's clients", self.outside, size, lambda: self.active.running())
        # They stay with their address in the east for as long as it answers, whichever region is active.
        steady = HTTPClients('the clients with one address in each region', self.outside, SMALL_TRANSACTION_BYTES, lambda: [
            group[3] for group in self.groups if group[3].is_running][:1])
        self.broker = Broker(self.outside.machine) if has_queue else None
        self.other_clients: list[Clients] = [steady, QueueClients(self.outside, SMALL_TRANSACTION_BYTES, self.broker)] if self.broker else []
        # The folder of `prodha setup`.
        self.folder = Path()
        if isinstance(self.network, Sites):
            self.network.start()

    @property
    def guards(self) -> list[Peer]:
        return [peer for group in self.groups for peer in group.guards()]

    # The start

    def use_addresses(self) -> None:
        """Setup gets the machines' IPv4 addresses in place of their names."""
        for machine in (self.outside.machine, *(peer.machine for group in self.groups for peer in group.peers)):
            machine.host = machine.address

    def start(self) -> None:
        """Returns when the east produces, and the clients send."""
        if self.broker:
            self.broker.start()
        self.install()
        self.start_outside()
        for group in self.groups:
            group.start(with_nodeos=True)
        if not self.deployment.is_sole_producer:
            self.begin_public_chain()
        self.wait_for_nodeos()
        eventually('the east is activated', lambda: self.succeeds(self.active, 'activate', '--yes'), PATIENCE, every=1)
        self.wait_for_blocks(time.time())
        if self.deployment.is_sole_producer and self.deployment.has_savanna:
            self.begin_private_savanna()
        self.clients.start(SLOT_SECONDS if self.deployment.has_full_blocks else SMALL_TRANSACTION_SECONDS)
        for clients in self.other_clients:
            clients.start(OTHER_CLIENTS_SECONDS)

    def start_outside(self) -> None:
        if not self.deployment.is_sole_producer:
            self.outside.produce_as_eosio()
            for name in OTHERS:
                self.outside.produce_as(name)
            if self.deployment.has_savanna:
                # Real producers hear each other's votes. This one nodeos stands for all, and would stop when the group's key is lost.
                self.outside.add('production-pause-vote-timeout-ms = 0')
        if (third_place := self.folder / 'third-place.ini').exists():
            self.outside.add(third_place.read_text())
        else:
            self.outside.vote_as(*OTHERS)
        self.outside.start()
        self.observer.start()

    def old_configuration(self, peer: Peer) -> Path:
        """The config.ini of the machine's nodeos before prodha."""
        plain = Nodeos(peer.machine)
        if self.deployment.is_sole_producer:
            plain.produce_as_eosio()
        else:
            plain.produce_as(self.producer)
        plain.vote_as(peer.machine.name)
        plain.add(f'p2p-server-address = {peer.machine.host}:{plain.p2p[1]}')
        plain.dial((self.outside.machine.host, self.outside.p2p[1]))
        return plain.write_configuration()

    def install(self) -> None:
        east, *others = self.groups
        options = ['--sole-producer'] if self.deployment.is_sole_producer else []
        for peer in (peer for group in self.groups for peer in group.peers):
            options += ['--witness', peer.machine.host] if peer.is_witness else ['--nodeos-config', str(self.old_configuration(peer))]
        (east[1].machine.folder / 'bin/spring-util').symlink_to(PROJECT / 'Tests/Support/Python/spring-util')
        self.folder = east.setup(*map(Group.setup_argument, others), *options, *(self.broker.setup_options() if self.broker else []))
        for group in others:
            group.unpack(self.folder)

    def begin_public_chain(self) -> None:
        """The other producers reach finality without the group, of whose finalizer keys the chain counts one."""
        schedule = (*OTHERS, self.producer)
        if self.deployment.has_savanna:
            chain.activate_features(self.outside)
            keys = {name: FinalizerKey(name) for name in OTHERS} | {self.producer: FinalizerKey(self.guards[0].machine.name)}
            chain.begin_savanna(self.outside, chain.finalizer_policy(len(OTHERS), keys))
        self.outside.push('the producers have accounts', [antelope.account_action(name) for name in schedule if name != 'eosio'])
        self.outside.push('the schedule is proposed', chain.schedule_actions({name: SigningKey(name).public for name in schedule}))

    def begin_private_savanna(self) -> None:
        node = self.active.leader().nodeos
        chain.activate_features(node)
        chain.begin_savanna(node, self.private_policy())

    def private_policy(self) -> bytes:
        """The one that setup proposes. The node outside is its third place."""
        return chain.proposed_policy(self.groups[0].setup_output)

    # What the node outside sees

    def published(self) -> list[Arrival]:
        return [block for block in self.observer.arrivals if block.producer == self.producer]

    def wait_for_blocks(self, later_than: float) -> Arrival:
        """Returns the first block of the group whose slot is after that time."""
        def look() -> Arrival | None:
            return next((block for block in self.published() if time_of(block.slot) > later_than), None)
        with self.explained():
            return until('the node outside gets a new block of the group', look, PATIENCE, every=0.05)

    def wait_for_finality(self) -> None:
        height = self.outside.head()
        with self.explained():
            until(f'block {height} is irreversible outside', lambda: self.outside.info()['last_irreversible_block_num'] >= height, PATIENCE)

    def wait_for_nodeos(self) -> None:
        running = [peer for peer in self.guards if peer.is_running and peer.nodeos.is_running]
        with self.explained():
            for peer in running:
                until(f'{peer.nodeos.title} follows the chain', partial(follows, peer, self.outside), PATIENCE)

    def audit(self, loss: Loss) -> str:
        """Fails unless all guarantees have held so far. Returns what was compared."""
        confirmations = [told for clients in (self.clients, *self.other_clients) for told in list(clients.confirmations)]
        require('transactions were confirmed', confirmations, self.clients.errors)
        height = max(height_of(told.block_id) for told in confirmations)
        until(f'the node outside has block {height}', lambda: height_of(self.observer.head_id) >= height, PATIENCE)
        blocks = self.observer.chain()
        broken = violations(blocks, self.published(), confirmations, loss)
        require('; '.join(f'{what} ({len(ids)}, such as {ids[0]})' for what, ids in broken.items()), not broken)
        return f'{len(blocks)} blocks and {len(confirmations)} confirmed transactions'

    # What the operator does

    @contextlib.contextmanager
    def explained(self) -> Iterator[None]:
        """Adds the output of `prodha status` to a failure."""
        try:
            yield
        except Failure as failure:
            group = self.active if self.active.running() else self.standby
            raise Failure(f'{failure}\n{self.prodha(group, "status")[1]}') from None

    @staticmethod
    def prodha(group: Group, *words: str) -> tuple[int, str]:
        return (group.running() or group.peers)[-1].prodha(*words)

    def succeeds(self, group: Group, *words: str) -> tuple[bool, str]:
        code, text = self.prodha(group, *words)
        return code == 0, text

    def report(self, group: Group, *words: str) -> Any:
        """The group's entry in a command's JSON; empty if there is none."""
        text = self.prodha(group, *words, '-o', 'json')[1]
        document, _ = json.JSONDecoder().raw_decode(text, text.index('{'))
        return next((region for region in document.get('regions', []) if region['name'] == group.region), {})

    def wait_until_ready(self) -> None:
        self.wait_for_nodeos()
        words = ('failover', '--region', self.standby.region, '--dry-run')
        eventually(f'a switch to the {self.standby.region} would begin', lambda: self.succeeds(self.standby, *words), PATIENCE, every=1)

    def fail_over(self, *options: str, wait_for_moment: Callable[[], object] = lambda: None) -> float:
        """Switches to the standby region with one command, and returns when that was given."""
        target = self.standby
        wait_for_moment()
        given = time.time()
        code, text = self.prodha(target, 'failover', '--region', target.region, '--confirm', target.region, *options)
        with (self.workspace.folder / 'failover.log').open('a') as log:
            log.write(text)
        if eventually('the region has a state', lambda: ((status := target.status()).get('leader_id') and status, status))['active']:
            self.active, self.standby = target, self.active
        require(f'the switch to the {target.region} exits with {code}', code == 0, text)
        return given

    def kill_switch_at(self, step: str) -> None:
        """Begins a planned switch, kills its command at that step, and returns when the peers have ended it."""
        target, machine = self.standby, self.standby[3].machine
        command = machine.spawn('prodha', 'failover', '--region', target.region, '--confirm', target.region, '--verbose')
        lines = list(itertools.takewhile(lambda line: f'Z {step}: ' not in line, command.stdout or ()))
        command.kill()
        machine.finish(command, must=False)
        require(f'the command is killed at the step {step}', command.returncode == -signal.SIGKILL, lines)

        def look() -> tuple[list[str] | None, str]:
            regions, facts = machine.regions()
            is_closed = all(region['leader_id'] and not region['switch'] for region in regions.values())
            return [name for name, region in regions.items() if region['active']] if is_closed else None, facts
        active = eventually('the peers end the switch', look, PATIENCE, every=0.5)
        require('one region is active', len(active) == 1, active)
        if active == [target.region]:
            self.active, self.standby = target, self.active

    # Failures and repairs

    @contextlib.contextmanager
    def without_apis(self) -> Iterator[None]:
        """Blocks only the API port between the regions, as a wrong firewall rule does."""
        def change(verb: str) -> None:
            for here, there in itertools.permutations(self.groups):
                for peer, other in itertools.product(here.peers, there.peers):
                    for address in other.machine.addresses:
                        peer.machine.run(f'ip -{6 if ":" in address else 4} rule {verb} to {address} ipproto tcp sport {API_PORT} blackhole')
        change('add')
        try:
            yield
        finally:
            change('del')

    def force_by_mistake(self, seconds: float = 0) -> None:
        """Cuts the standby off, and forces it when the active region has continued for so long. Returns when that has heard of it."""
        right, wrong = self.active, self.standby
        self.network.lose(wrong.region)
        self.wait_for_blocks(time.time() + max(seconds, NEW_BRANCH_SECONDS))
        words = ('failover', '--region', wrong.region, '--force', '--accept-loss', '--confirm', wrong.region)
        text = eventually('the switch is forced', lambda: (
            result[1] if (result := self.prodha(wrong, *words))[0] == 0 else '', result), PATIENCE, every=1)
        require('the plan says that the region may be cut off', 'no p2p link to the outside' in ' '.join(text.split()), text)
        self.network.restore(wrong.region)
        eventually(f'the {right.region} is standby', lambda: ((status := right.status()).get('active') is False, status), PATIENCE, every=1)
        self.active, self.standby = wrong, right

    def screen(self, group: Group) -> str:
        """All of `prodha status`, on one line."""
        return ' '.join(self.prodha(group, 'status', '--all')[1].split())

    @staticmethod
    def reinit(peer: Peer, *options: str) -> tuple[int, str]:
        """Only for plans and refusals, because the test starts each nodeos itself."""
        code, text = peer.prodha('reinit', '--nodeos-config', str(peer.nodeos.folder / 'config.ini'), '--restart', 'true', *options)
        return code, ' '.join(text.split())

    @staticmethod
    def kill(*peers: Peer) -> None:
        """Each peer with its nodeos. No process gets the time to notice the end of another one."""
        daemons = [daemon for peer in peers for daemon in (peer, peer.nodeos) if daemon.is_running]
        for daemon in daemons:
            daemon.freeze()
        for daemon in daemons:
            daemon.kill()

    def restart(self, group: Group) -> None:
        """Starts whatever is down. A nodeos that was killed reads its blocks again."""
        for peer in group.peers:
            if not peer.is_witness and not peer.nodeos.is_running:
                peer.nodeos.start('--replay-blockchain', wait=False)
            if not peer.is_running:
                peer.start()
        self.wait_for_nodeos()

    def snapshot(self) -> Path:
        """A copy of a new snapshot. It is taken on a follower of the active region, because nodeos makes no block meanwhile."""
        leader = self.active.leader()
        file = next(peer for peer in self.active.guards() if peer is not leader).nodeos.snapshot()
        return Path(shutil.copy(file, self.workspace.folder))

    def reconnect(self, lost: Group) -> None:
        """Starts the peers of a lost region, without their nodeos."""
        until('the orphaned blocks can no longer leave', lambda: not any(peer.machine.has_unsent_data() for peer in lost.peers), PATIENCE)
        self.network.restore(lost.region)
        lost.start()
        eventually(f'the {lost.region} is standby', lambda: (
            (status := lost.status()).get('active') is False and status['up'] == len(lost.peers), status), PATIENCE, every=1)

    def restore(self, peer: Peer, snapshot: Path) -> None:
        """As "Restore by hand" in Documentation/guides/restore.md says."""
        peer.nodeos.restart_from(snapshot, is_slow=True)
        self.wait_for_nodeos()
