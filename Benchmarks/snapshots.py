#!/usr/bin/env python3
"""How fast `prodha reinit` copies a large snapshot from a follower, and what that costs the group.

Three machines are network namespaces with real nodeos and the files of `prodha setup`. A real snapshot gets a section of random
bytes. The same file is then copied between the same machines over a plain TLS connection. It needs root, and twice the size on the disk.
"""
import argparse
import contextlib
import hashlib
import json
import os
import socket
import ssl
import struct
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.group import Group
from harness.networks import Switch
from harness.nodeos import Nodeos
from harness.peer import Peer
from harness.results import require
from harness.usage import megabytes
from harness.waiting import eventually
from harness.workspace import Workspace, program

PART = 1 << 20
PLAIN_PORT = 7000
UNFINISHED = 6

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--gigabytes', type=float, default=5)
parser.add_argument('--open-api', action='store_true', help='the APIs listen on the network, as with two regions; otherwise the peers relay')
parser.add_argument('--folder', default='/var/tmp', help='on the disk that is to be measured')
options = parser.parse_args()


def enlarge(file: Path) -> None:
    """Puts a section before the end marker, and corrects the record."""
    filler, parts = os.urandom(PART), int(options.gigabytes * 1e9) // PART
    with file.open('r+b') as snapshot:
        snapshot.seek(-8, os.SEEK_END)
        snapshot.write(struct.pack('<QQ', 8 + 2 + parts * PART, 0) + b'x\0')
        for _ in range(parts):
            snapshot.write(filler)
        snapshot.write(b'\xff' * 8)
        snapshot.flush()
        os.fsync(snapshot.fileno())
        snapshot.seek(0)
        digest = hashlib.sha256()
        while part := snapshot.read(PART):
            digest.update(part)
    record = file.with_suffix('.json')
    record.write_text(json.dumps(json.loads(record.read_text()) | {'bytes': file.stat().st_size, 'sha256': digest.hexdigest()}))


def plain_copy(file: Path, source: Peer, target: Peer) -> float:
    """Returns the seconds."""
    server, client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    server.load_cert_chain(source.machine.etc / 'tls/peer.pem', source.machine.etc / 'tls/peer.key')
    client.load_verify_locations(source.machine.etc / 'tls/ca.pem')
    with source.machine.entered():
        listener = socket.create_server((source.machine.address, PLAIN_PORT))
    if not (sender := os.fork()):
        with server.wrap_socket(listener.accept()[0], server_side=True) as link, file.open('rb') as original:
            while part := original.read(PART):
                link.sendall(part)
            link.recv(1)
        os._exit(0)
    with target.machine.entered():
        connection = socket.create_connection((source.machine.address, PLAIN_PORT))
    start, left, copy = time.monotonic(), file.stat().st_size, target.machine.folder / 'plain.bin'
    with client.wrap_socket(connection, server_hostname=source.machine.address) as link, copy.open('wb', buffering=PART) as output:
        while left:
            part = link.recv(PART)
            require('the plain copy is whole', part)
            left -= output.write(part)
        output.flush()
        os.fsync(output.fileno())
    seconds = time.monotonic() - start
    os.waitpid(sender, 0)
    copy.unlink()
    return seconds


def reinit(target: Peer, peers: dict[str, Peer], size: int) -> tuple[float, dict[str, float]]:
    """The seconds of the copy, and by how many MB each process has grown. The command ends at the step after the copy."""
    folder = target.nodeos.folder
    copy = folder / 'data/prodha-reinit/snapshot.bin'
    process = target.machine.spawn(
        'prodha', 'reinit', '--yes', '--nodeos-config', folder / 'config.ini', '--stop', 'false', '--restart', 'false',
        '--nodeos-command', f'{target.machine.workspace.nodeos} --config-dir {folder} --data-dir {folder}/data')
    while not copy.exists():
        require('the command begins to copy', process.poll() is None, process.poll() is not None and process.communicate()[0])
        time.sleep(0.002)
    start = time.monotonic()
    pids = {name: peer.pid for name, peer in peers.items()} | {'the command': process.pid}
    before = {name: megabytes(pid, 'VmRSS') for name, pid in pids.items()}
    growth = dict.fromkeys(pids, 0.0)
    while process.poll() is None and copy.exists() and copy.stat().st_size < size:
        # The command can end at any moment.
        with contextlib.suppress(ProcessLookupError):
            growth = {name: max(growth[name], megabytes(pid, 'VmRSS') - before[name]) for name, pid in pids.items()}
        time.sleep(0.05)
    seconds, output = time.monotonic() - start, process.communicate()[0]
    require('the copy is verified', process.returncode == UNFINISHED and copy.stat().st_size == size, output)
    copy.unlink()
    return seconds, growth


def main() -> None:
    with Workspace(options.prodha, parent=options.folder) as workspace:
        group = Group.on_new_machines(workspace, network=Switch(workspace))
        plain = Nodeos(group[1].machine)
        plain.produce_as_eosio()
        group.setup('--nodeos-config', plain.write_configuration(), '--sole-producer', '--yes', *(['--remote-prometheus'] if options.open_api else []))
        group.start(with_nodeos=True)
        eventually('the group is activated', lambda: ((done := group[1].prodha('activate', '--yes'))[0] == 0, done[1]), every=1)
        leader, (source, target) = group.leader(), group.followers()
        leader.nodeos.wait_for_blocks(5)
        text = eventually('a snapshot is made', lambda: (
            None if (done := source.prodha('snapshot', '-o', 'json'))[0] else done[1], done[1]), every=1)
        file = Path(json.loads(text)['snapshots'][0]['path'])
        enlarge(file)
        target.nodeos.wait_for_blocks(3)
        target.nodeos.kill()
        size, term, slot, head = file.stat().st_size, leader.get('status')['raft']['term'], leader.nodeos.head_slot(), leader.nodeos.head()
        seconds, growth = reinit(target, {'the source peer': source, 'the own peer': target, 'the leader': leader}, size)
        elections = leader.get('status', timeout=5)['raft']['term'] - term
        now = leader.nodeos.head()
        missed = leader.nodeos.slot_of(now) - slot - (now - head)
        baseline = plain_copy(file, source, target)
        print(f'{size / 1e9:.1f} GB: prodha {size / 1e6 / seconds:.0f} MB/s, plain TLS {size / 1e6 / baseline:.0f} MB/s, '
              f'ratio {baseline / seconds:.2f}; {elections} elections, {max(0, missed)} slots missed')
        print('growth: ' + ', '.join(f'{name} {megabytes:.0f} MB' for name, megabytes in growth.items()))


main()
