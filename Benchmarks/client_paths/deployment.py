# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A sole producer with the files of `prodha setup`, and a plain producer of another chain with as many nodeos."""
from harness.broker import Broker
from harness.group import Group
from harness.machine import Machine
from harness.networks import Switch
from harness.nodeos import Nodeos
from harness.peer import Peer
from harness.waiting import eventually
from harness.workspace import Workspace

from .load import Target


def producer(machine: Machine) -> Nodeos:
    node = Nodeos(machine)
    node.produce_as_eosio()
    node.set('abi-serializer-max-time-ms', 5000)
    return node


class Deployment:
    """Each region has two nodeos and a witness. Setup gives the API TLS exactly if there are two."""

    def __init__(self, workspace: Workspace, has_standby: bool, queue_size: int | None) -> None:
        network = Switch(workspace)
        self.east = Group.on_new_machines(workspace, (1, 2, 3), network)
        self.groups = [self.east, *([Group.on_new_machines(workspace, (4, 5, 6), network, 'west')] if has_standby else [])]
        self.peers = [peer for group in self.groups for peer in group.peers]
        self.broker = Broker(Machine(workspace, 9, network))
        self.broker.start()
        self.install(queue_size)
        self.plain = producer(Machine(workspace, name='plain'))
        self.plain_nodes = [self.plain, *(Nodeos(Machine(workspace, name=f'plain{number}')) for number in range(1, 2 * len(self.groups)))]
        for node in self.plain_nodes:
            if node is not self.plain:
                node.dial(self.plain.p2p)
            node.start()
        for group in self.groups:
            group.start(with_nodeos=True)
        eventually('the east is activated', lambda: ((result := self.east[1].prodha('activate', '--yes'))[0] == 0, result), 120, every=1)
        self.east.leader().nodeos.wait_for_blocks(10)

    def install(self, queue_size: int | None) -> None:
        options = ['--sole-producer', *self.broker.setup_options()]
        for peer in self.peers:
            peer.is_witness = peer.id == 3
            options += ['--witness', peer.machine.host] if peer.is_witness else ['--nodeos-config', str(producer(peer.machine).write_configuration())]
        folder = self.east.setup(*map(Group.setup_argument, self.groups[1:]), *options)
        for group in self.groups[1:]:
            group.unpack(folder)
        for peer in self.peers:
            if queue_size and not peer.is_witness:
                peer.edit('\namqp:\n', f'\namqp:\n  queue_size: {queue_size}\n')

    def peer(self, role: str) -> Peer:
        leader = self.east.leader()
        follower = next(peer for peer in self.east.guards() if peer is not leader)
        return {'leader': leader, 'follower': follower, 'witness': self.east[3], 'standby': self.groups[-1][1]}[role]

    def api(self, role: str, has_token: bool = False) -> Target:
        peer = self.peer(role)
        return Target(peer.machine, peer.api, peer.tls, peer.token() if has_token else '')


def target(node: Nodeos) -> Target:
    return Target(node.machine, node.http)
