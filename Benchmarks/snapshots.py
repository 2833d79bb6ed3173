#!/usr/bin/env python3
"""How fast `prodha reinit` copies a large snapshot from a follower, and what that costs the group.

The machines are network namespaces with real nodeos and the files of `prodha setup`. A contract stores token balances and NFTs
in tables, and their sections of the snapshot are repeated up to the wanted size. prodha compresses each part of 252 KiB by itself, so
the repetition does not help it. Without a distance, the same file is then copied over a plain TLS connection.

It needs root, twice the size on the disk, and /dev/net/tun for --distance.
"""
import argparse
import contextlib
import hashlib
import json
import os
import random
import socket
import ssl
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness import antelope
from harness.group import Group
from harness.machine import Machine
from harness.networks import Sites, Switch
from harness.nodeos import Nodeos
from harness.ordinary import has_ipv6
from harness.peer import Peer
from harness.results import require
from harness.usage import megabytes
from harness.waiting import eventually
from harness.workspace import Workspace, program

PART = 1 << 20
PLAIN_PORT = 7000
UNFINISHED = 6
TRANSACTIONS, ROWS_IN_A_TRANSACTION = 200, 100

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('--prodha', type=program, required=True, action='append', help='once for each program that is to be measured')
parser.add_argument('--gigabytes', type=float, default=5)
parser.add_argument('--open-api', action='store_true', help='the APIs listen on the network, as with two regions; otherwise the peers relay')
parser.add_argument('--distance', type=float, default=0, metavar='MS', help='the round trip to a second region, in which the restored machine is')
parser.add_argument('--loss', type=float, default=0, metavar='PERCENT', help='of the packets over that distance, in each direction')
parser.add_argument('--folder', default='/var/tmp', help='on the disk that is to be measured')
options = parser.parse_args()


def rows() -> Iterator[bytes]:
    """Each is a scope, a table, a key and a value. Two in three are balances of eosio.token, the others like those of atomicassets."""
    chance = random.Random(1)

    def account() -> bytes:
        return antelope.name(''.join(chance.choices('abcdefghijklmnopqrstuvwxyz12345', k=chance.choice((5, 8, 12)))))
    collections = [account() + account() + account() for _ in range(200)]
    while True:
        for _ in range(16):
            amount = int(10 ** chance.uniform(0, 12))
            yield account() + antelope.name('accounts') + b'WAX\0\0\0\0\0' + struct.pack('<q', amount) + b'\x08WAX\0\0\0\0'
        owner = account()
        for number in chance.sample(range(1 << 40, (1 << 40) + 400_000_000), 8):
            key, image = struct.pack('<Q', number), antelope.base58_encode(b'\x12\x20' + chance.randbytes(32)).encode()
            attributes = antelope.sized(b'\4' + antelope.sized(image) if chance.random() < 0.2 else b'')
            template = struct.pack('<i', chance.randrange(800_000))
            yield owner + antelope.name('assets') + key + key + chance.choice(collections) + template + b'\0' + attributes + b'\0'


def fill_tables(node: Nodeos) -> None:
    # WebAssembly, with the action's data at address 16: three numbers from there, the contract as the payer, and the rest as the value.
    scope, table, key = ((antelope.I64, bytes([0x41, address, 0x29, 3, 0])) for address in (16, 24, 32))
    payer, value, size = (antelope.I64, b'\x20\0'), (antelope.I32, b'\x41\x28'), (antelope.I32, antelope.SIZE[1] + b'\x41\x18\x6b')
    node.push('the contract is set', [antelope.contract('db_store_i64', [scope, table, payer, key, value, size], antelope.I32)])
    source = rows()
    for _ in range(TRANSACTIONS):
        node.push('rows are stored', [('', next(source)) for _ in range(ROWS_IN_A_TRANSACTION)])
    node.wait_for_blocks(5)


def table_sections(snapshot: bytes) -> bytes:
    """The rest of a young chain's snapshot is mostly zeros. Leap has one section for all tables, and Spring one for each kind of row."""
    start, sections = 8, b''
    while (size := struct.unpack_from('<q', snapshot, start)[0]) >= 0:
        section = snapshot[start + 16:start + 8 + size]
        if section.partition(b'\0')[0].endswith((b'contract_tables', b'table_id_object', b'key_value_object')):
            sections += section
        start += 8 + size
    return sections


def enlarge(file: Path) -> None:
    """Puts a section before the end marker, and corrects the record."""
    filler = table_sections(file.read_bytes())
    require('the snapshot has the rows', len(filler) > PART, len(filler))
    parts = int(options.gigabytes * 1e9) // len(filler)
    with file.open('r+b') as snapshot:
        snapshot.seek(-8, os.SEEK_END)
        snapshot.write(struct.pack('<QQ', 8 + 2 + parts * len(filler), 0) + b'x\0')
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
    source.machine.open_ports(PLAIN_PORT)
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
    with client.wrap_socket(connection, server_hostname=source.machine.host) as link, copy.open('wb', buffering=PART) as output:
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


def received_bytes(machine: Machine) -> int:
    return json.loads(machine.run('ip -json -stats link show eth0'))[0]['stats64']['rx']['bytes']


def measure(prodha: Path) -> None:
    with Workspace(prodha, parent=options.folder) as workspace:
        network = Sites(workspace, options.distance / 2000) if options.distance else Switch(workspace)
        group = Group(Peer(Machine(workspace, number, network, 'east')) for number in (1, 2, 3))
        far = [Peer(Machine(workspace, 3 + number, network, 'west'), number) for number in (1, 2, 3) if options.distance]
        for peer in group.peers + far:
            # The default of Linux, whatever this computer has. The rate on a lossy link depends on it.
            peer.machine.run('ip route change 10.0.0.0/24 dev eth0 congctl cubic')
            if has_ipv6():
                peer.machine.run('ip route change 2001:db8::/64 dev eth0 metric 256 congctl cubic')
        if isinstance(network, Sites):
            network.start()
        plain = Nodeos(group[1].machine)
        plain.produce_as_eosio()
        west = Group(far, 'west')
        folder = group.setup(*([west.setup_argument()] if far else []), '--nodeos-config', plain.write_configuration(), '--sole-producer', '--yes',
                             *(['--remote-prometheus'] if options.open_api else []))
        west.unpack(folder)
        group.start(with_nodeos=True)
        west.start(with_nodeos=True)
        eventually('the group is activated', lambda: ((done := group[1].prodha('activate', '--yes'))[0] == 0, done[1]), every=1)
        leader, (source, target) = group.leader(), group.followers()
        target = far[0] if far else target
        fill_tables(leader.nodeos)
        text = eventually('a snapshot is made', lambda: (
            None if (done := source.prodha('snapshot', '-o', 'json'))[0] else done[1], done[1]), every=1)
        file = Path(json.loads(text)['snapshots'][0]['path'])
        enlarge(file)
        target.nodeos.wait_for_blocks(3)
        target.nodeos.kill()
        if isinstance(network, Sites):
            network.loss.value = options.loss / 100
        size, term, slot, head = file.stat().st_size, leader.get('status')['raft']['term'], leader.nodeos.head_slot(), leader.nodeos.head()
        received = received_bytes(target.machine)
        seconds, growth = reinit(target, {'the source peer': source, 'the own peer': target, 'the leader': leader}, size)
        received = received_bytes(target.machine) - received
        elections = leader.get('status', timeout=5)['raft']['term'] - term
        now = leader.nodeos.head()
        missed = leader.nodeos.slot_of(now) - slot - (now - head)
        print(f'{prodha}: {size / 1e9:.1f} GB at {size / 1e6 / seconds:.1f} MB/s, {100 * received / size:.0f} % of it on the network; '
              f'{elections} elections, {max(0, missed)} slots missed')
        print('  growth: ' + ', '.join(f'{name} {megabytes:.0f} MB' for name, megabytes in growth.items()))
        if not options.distance:
            print(f'  plain TLS: {size / 1e6 / plain_copy(file, source, target):.0f} MB/s')


for given in options.prodha:
    measure(given)
