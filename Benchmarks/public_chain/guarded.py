# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The guarded producer: three machines, each with a prodha and a nodeos, from the files of `prodha setup`."""
import itertools
import re
from pathlib import Path

from harness.group import Group, follows
from harness.nodeos import Nodeos
from harness.peer import Peer
from harness.results import Failure
from harness.waiting import until
from harness.workspace import Address, Workspace, written

from .relays import Relays

# As in prodha's systemd unit.
NICENESS = -10


def gate_of(peer: Peer) -> str:
    """The sender's name, for `Relays.late`, of what a prodha passes to its own nodeos."""
    return f'gate {peer.id}'


def before_setup(workspace: Workspace, others: list[Address]) -> Group:
    """Each nodeos still listens where its gate will, and dials the other producers' nodes."""
    group, public_port = Group.on_new_machines(workspace), workspace.take_port()
    # Setup moves nodeos to the next port, which no other address in its files may have.
    workspace.take_port()
    for peer in group.peers:
        peer.niceness, peer.gate = NICENESS, (peer.machine.address, public_port)
        peer.nodeos.set('p2p-listen-endpoint', written(peer.gate))
        peer.nodeos.dial(*others)
    return group


def run_setup(group: Group, *options: str) -> None:
    """The machines share one loopback, so each nodeos then needs its own port behind the p2p gate."""
    group.setup('--yes', *options, *(f'--nodeos-config={peer.nodeos.write_configuration()}' for peer in group.peers))
    for peer in group.peers:
        if not (listener := re.search(r'(?m)^p2p-listen-endpoint *= *(\S+)', peer.nodeos.config)):
            raise Failure('expected p2p-listen-endpoint in nodeos.ini; has prodha setup changed?')
        peer.edit(listener[1], written(peer.nodeos.p2p))
        peer.nodeos.config = peer.nodeos.config.replace(listener[1], written(peer.nodeos.p2p))


def relay_local_links(group: Group, relays: Relays) -> None:
    for peer in group.peers:
        peer.edit(written(peer.nodeos.p2p), written(relays.route(gate_of(peer), peer.nodeos.p2p, 0)))


def move_apart(group: Group, relays: Relays, round_trip: float) -> None:
    for peer, other in itertools.permutations(group.peers, 2):
        for target in (other.raft, other.gate):
            peer.edit(written(target), written(relays.route(f'peer {peer.id}', target, round_trip / 2)))


def start_as_standby(group: Group, snapshot: Path, reference: Nodeos) -> None:
    for peer in group.peers:
        peer.nodeos.start('--snapshot', snapshot)
    group.start()
    until('every nodeos of the group follows the chain', lambda: all(follows(peer, reference) for peer in group.peers))


def begin(group: Group, snapshot: Path, reference: Nodeos) -> None:
    """The steps that `prodha setup` prints: start as a standby, and activate when every nodeos follows `reference`."""
    start_as_standby(group, snapshot, reference)
    group.activate_by_files()
    group.wait_until_well(reference)
