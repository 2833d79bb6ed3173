# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The guarded producer: three machines, each with a prodha and a nodeos, from the files of `prodha setup`."""
import re
import signal
import subprocess
import tarfile
from collections.abc import Callable, Sequence
from pathlib import Path

from cluster import Peers

from .network import Network
from .nodeos import Nodeos
from .schedule import GUARDED
from .waiting import until
from .workspace import API_OFFSET, LOOPBACK, Address, Workspace, stop, with_niceness, written

REGION = 'east'
HOSTS = {1: '127.0.0.11', 2: '127.0.0.12', 3: '127.0.0.13'}
# As in prodha's systemd unit.
NICENESS = -10
# A nodeos that follows the chain may lack the blocks that are under way.
BLOCKS_UNDER_WAY = 2
RECOVERY_SECONDS = 180


def gate_of(peer: int) -> str:
    """The sender's name, for `Network.late`, of what a prodha passes to its own nodeos."""
    return f'gate {peer}'


def replace_in(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    if old not in text:
        raise RuntimeError(f'expected {old} in {file}; has prodha setup changed?')
    file.write_text(text.replace(old, new))


def give_guarded_keys(peer: int, node: Nodeos) -> None:
    node.produce_as(GUARDED)
    # The first machine has the finalizer key that the chain counts.
    node.vote_as(GUARDED if peer == 1 else node.title)


class GuardedGroup(Peers):
    def __init__(self, workspace: Workspace, reference: Nodeos, peer_lines: list[str],
                 give_keys: Callable[[int, Nodeos], None] = give_guarded_keys, setup_options: Sequence[str] = ()) -> None:
        """`reference` is a nodeos that has the chain's head. `peer_lines` name the other producers' nodes."""
        self.workspace = workspace
        self.reference = reference
        self.raft = {peer: (host, workspace.take_port()) for peer, host in HOSTS.items()}
        super().__init__(str(workspace.folder), {peer: port + API_OFFSET for peer, (_, port) in self.raft.items()})
        public_port = workspace.take_port()
        # Setup moves nodeos to the next port, which no other address in its files may have.
        workspace.take_port()
        self.gates = {peer: (host, public_port) for peer, host in HOSTS.items()}
        self.nodeos = {peer: Nodeos(workspace, f'{REGION}-{peer}', gate) for peer, gate in self.gates.items()}
        for peer, node in self.nodeos.items():
            give_keys(peer, node)
            node.lines += peer_lines
        self.unguarded_lines = {peer: node.lines for peer, node in self.nodeos.items()}
        self.run_setup(setup_options)
        for peer in self.ids:
            self.unpack(peer)

    # The files

    def file(self, peer: int) -> Path:
        return self.nodeos[peer].folder / 'etc/group.yaml'

    def run_setup(self, options: Sequence[str]) -> None:
        command: list[str | Path] = [
            self.workspace.programs.prodha, 'setup', f'{REGION}={",".join(map(written, self.raft.values()))}',
            '--directory', self.workspace.folder / 'setup', '--yes', *options]
        for node in self.nodeos.values():
            command += ['--nodeos-config', node.write_configuration()]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(f'prodha setup exited with {done.returncode}: {done.stderr}')

    def unpack(self, peer: int) -> None:
        """The machines share one computer, so each needs its own folders and its own port behind the p2p gate."""
        node, file = self.nodeos[peer], self.file(peer)
        with tarfile.open(self.workspace.folder / 'setup' / f'{node.title}.tar') as archive:
            for member in archive:
                if content := archive.extractfile(member):
                    path = file.parent / member.name
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.touch(0o600)
                    path.write_bytes(content.read().replace(b'/etc/prodha', bytes(file.parent)))
        settings = re.sub(r'(?m)^data_dir:.*\n', '', file.read_text())
        file.write_text(f'{settings}\ndata_dir: {node.folder}/prodha\n')
        ini = file.with_name('nodeos.ini')
        listener = re.search(r'(?m)^p2p-listen-endpoint *= *(\S+)', ini.read_text())
        if not listener:
            raise RuntimeError(f'expected p2p-listen-endpoint in {ini}; has prodha setup changed?')
        node.p2p = (LOOPBACK, self.workspace.take_port())
        for path in (ini, file):
            replace_in(path, listener[1], written(node.p2p))
        node.lines = ini.read_text().splitlines()

    def reroute(self, peer: int, network: Network, sender: str, target: Address, delay: float) -> None:
        replace_in(self.file(peer), written(target), written(network.route(sender, target, delay)))

    def relay_local_links(self, network: Network) -> None:
        for peer, node in self.nodeos.items():
            self.reroute(peer, network, gate_of(peer), node.p2p, 0)

    def move_apart(self, network: Network, round_trip: float) -> None:
        for peer in self.ids:
            for other in set(self.ids) - {peer}:
                for target in (self.raft[other], self.gates[other]):
                    self.reroute(peer, network, f'peer {peer}', target, round_trip / 2)

    # The processes

    def start(self, peer: int) -> None:
        self.processes[peer] = self.workspace.launch(
            [*with_niceness(NICENESS), self.workspace.programs.prodha, 'run', '--config', self.file(peer)],
            self.nodeos[peer].folder / 'prodha.log')

    def stop(self, peer: int) -> None:
        stop(self.processes[peer])

    def begin(self, snapshot: Path) -> None:
        """The steps that `prodha setup` prints: start as a standby, and activate when every nodeos follows the chain."""
        for node in self.nodeos.values():
            node.start('--snapshot', snapshot)
        for peer in self.ids:
            self.start(peer)
        until('every nodeos of the group follows the chain', lambda: all(map(self.follows, self.ids)))
        for peer in self.ids:
            replace_in(self.file(peer), 'is_active_raft_cluster: false', 'is_active_raft_cluster: true')
            self.signal(peer, signal.SIGHUP)
        self.wait_until_well()

    # What the peers say

    def leader(self) -> int:
        return self.producer(within=60)

    def followers(self) -> list[int]:
        leader = self.leader()
        return [peer for peer in self.ids if peer != leader]

    def follows(self, peer: int) -> bool:
        if (code := self.processes[peer].poll()) is not None:
            raise RuntimeError(f'peer {peer} exited with {code}; see {self.nodeos[peer].folder}/prodha.log')
        self.nodeos[peer].require_running()
        answers = self.get(peer, '/v1/prodha/status') is not None
        return answers and self.reference.head() - self.nodeos[peer].head() <= BLOCKS_UNDER_WAY

    def is_well(self, peer: int) -> bool:
        status = self.get(peer, '/v1/prodha/status') if self.follows(peer) else None
        return status is not None and status['nodeos']['condition'] == 'well' and status['raft']['leader_id'] > 0

    def wait_until_well(self) -> None:
        until('every peer is well', lambda: all(map(self.is_well, self.ids)), RECOVERY_SECONDS)
        self.leader()
