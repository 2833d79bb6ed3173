# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The peers of one region: their files, written here or by `prodha setup`, and what they say together."""
import json
import signal
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from .machine import Machine
from .networks import Switch
from .nodeos import Nodeos
from .peer import Peer
from .waiting import eventually, until
from .workspace import LOOPBACK, Workspace, written

# A nodeos that follows the chain may lack the blocks that are under way.
BLOCKS_UNDER_WAY = 2
RECOVERY_SECONDS = 180


class Group:
    def __init__(self, peers: Iterable[Peer], region: str = 'east') -> None:
        self.peers, self.region = list(peers), region
        self.setup_output = ''

    @classmethod
    def on_new_machines(cls, workspace: Workspace, numbers: Iterable[int] = (1, 2, 3), network: Switch | None = None,
                        region: str = 'east') -> 'Group':
        """The peers' ids begin at 1, whatever the numbers of the machines."""
        return cls((Peer(Machine(workspace, number, network), identity) for identity, number in enumerate(numbers, 1)), region)

    def __getitem__(self, identity: int) -> Peer:
        return {peer.id: peer for peer in self.peers}[identity]

    def guards(self) -> list[Peer]:
        """The peers that have a nodeos."""
        return [peer for peer in self.peers if not peer.is_witness]

    # Files that are written here

    def configuration(self) -> dict[str, Any]:
        """What the files of all peers have in common. The region is active."""
        share_loopback = len({peer.machine.space for peer in self.peers}) == 1

        def entry(peer: Peer) -> dict[str, Any]:
            return {
                'id': peer.id, 'address': written(peer.raft), **({'api': f'{LOOPBACK}:{peer.api}'} if share_loopback else {}),
                **({'site': peer.machine.site, 'witness': peer.is_witness} if peer.machine.site else {})}
        return {
            'region': self.region, 'is_active_raft_cluster': True, 'leader_election_quorum_size': len(self.peers) // 2 + 1,
            'peers': list(map(entry, self.peers))}

    def configure(self, settings: dict[str, Any] | None = None, only: Peer | None = None) -> None:
        """Writes the files. If `settings` has a section `nodeos`, even an empty one, all but the witnesses guard their nodeos."""
        for peer in [only] if only else self.peers:
            # On loopback, commands run beside all peers, and belong to none.
            file: dict[str, Any] = self.configuration() | ({'self': peer.id} if peer.machine.space else {}) | (settings or {})
            if (section := file.pop('nodeos', None)) is not None and not peer.is_witness:
                gates = [other.gate for other in self.peers if other is not peer and not other.is_witness]
                file['nodeos'] = peer.guard_nodeos(gates) | section
            elif section is None:
                file.setdefault('external_producer_control', True)
            peer.file.write_text(json.dumps(file))
            peer.open_ports()

    # Files of `prodha setup`

    def setup_argument(self) -> str:
        hosts = (peer.machine.host if peer.machine.space else written(peer.raft) for peer in self.peers)
        return f'{self.region}={",".join(hosts)}'

    def unpack(self, folder: Path) -> None:
        for peer in self.peers:
            peer.unpack(folder / f'{self.region}-{peer.id}.tar')

    def setup(self, *arguments: str | Path) -> Path:
        """Runs `prodha setup`, installs this region's archives, and returns their folder. The region is standby."""
        machine = self.peers[0].machine
        self.setup_output = machine.prodha('setup', self.setup_argument(), *arguments, must=True)[1]
        self.unpack(machine.folder / 'prodha-setup')
        return machine.folder / 'prodha-setup'

    def activate_by_files(self) -> None:
        # SIGHUP would end a process that has not set its handlers yet.
        eventually('all peers are up', lambda: ((status := self.status()).get('up') == len(self.peers), status))
        for peer in self.peers:
            peer.edit('is_active_raft_cluster: false', 'is_active_raft_cluster: true')
            peer.send(signal.SIGHUP)

    # The running peers

    def start(self, with_nodeos: bool = False) -> None:
        for peer in self.peers:
            if with_nodeos and not peer.is_witness:
                peer.nodeos.start(wait=False)
            peer.start()

    def running(self) -> list[Peer]:
        return [peer for peer in self.peers if peer.is_running and not peer.is_frozen]

    def status(self) -> Any:
        """The region in `prodha status`, on the last machine whose peer runs."""
        peer = (self.running() or self.peers)[-1]
        regions, text = peer.machine.regions('--timeout', '2s', *peer.config_options())
        return regions.get(self.region, {'verdict': text, 'peers': []})

    def leader(self) -> Peer:
        """The peer that may produce, as soon as there is one."""
        def look() -> tuple[Peer | None, dict[int, str]]:
            reasons: dict[int, str] = {}
            for peer in self.running():
                if (answer := peer.get('can_produce')).get('can_produce'):
                    return peer, reasons
                reasons[peer.id] = answer.get('reason', 'no answer')
            return None, reasons
        return eventually('a peer may produce', look, every=0.02)

    def followers(self) -> list[Peer]:
        leader = self.leader()
        return [peer for peer in self.peers if peer is not leader]

    def wait_until_agreed(self) -> None:
        def look() -> bool:
            seen = [peer.get('status').get('raft') for peer in self.peers]
            return all(seen) and seen[0]['leader_id'] > 0 and len({(raft['leader_id'], raft['commit_index']) for raft in seen}) == 1
        until('the peers agree on their leader and their log', look, every=0.01)

    def wait_until_well(self, reference: Nodeos) -> None:
        def is_well(peer: Peer) -> bool:
            status = peer.get('status') if follows(peer, reference) else {}
            return 'raft' in status and status['nodeos']['condition'] == 'well' and status['raft']['leader_id'] > 0
        until('every peer is well', lambda: all(map(is_well, self.peers)), RECOVERY_SECONDS)
        self.leader()


def follows(peer: Peer, reference: Nodeos) -> bool:
    """Whether the peer answers, and its nodeos keeps up with `reference`."""
    peer.require_running()
    peer.nodeos.require_running()
    return bool(peer.get('status')) and reference.head() - peer.nodeos.head() <= BLOCKS_UNDER_WAY
