#!/usr/bin/env python3
"""How long a peer with a full log needs to start, how much it reads, and how much memory it takes.

Two peers of a group without nodeos get blocks until their logs are as long as they can be. One is then restarted alone, each time with
none of its data in the page cache. The newest blocks have so many small transactions that they fill the index of transactions. With
--without-transactions nothing fills it, so the peer reads the whole log.
Each log needs a little more than 7200 times the size of a block, and is removed at the end.
"""
import argparse
import hashlib
import math
import os
import statistics
import struct
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.antelope import name, sized, varuint
from harness.blocks import FIRST_ID, Block, Submitter
from harness.group import Group
from harness.peer import Peer
from harness.results import require
from harness.usage import counter, megabytes
from harness.waiting import until
from harness.workspace import Workspace, program

# The default of snapshot_distance, and Replica.Options.snapshotBytes.
SNAPSHOT_ENTRIES, SNAPSHOT_BYTES = 7200, 64 << 20
INDEXED_TRANSACTIONS, TRANSACTION_BYTES = 250_000, 500
PATIENCE_S = 1800
# A peer that has read no more than its own small files for so long has finished its scans.
QUIET_S, QUIET_BYTES = 3, 256 << 10

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--size', type=int, default=1_000_000, help='of a block, in bytes')
parser.add_argument('--blocks', type=int, help='by default the log is full, and the next snapshot is nearly due')
parser.add_argument('--without-transactions', action='store_true')
parser.add_argument('--filled-by', type=program, help='a faster program that writes the log, if a debug build is measured')
parser.add_argument('--rounds', type=int, default=3)
parser.add_argument('--folder', default='/var/tmp', help='on the disk that is to be measured')
options = parser.parse_args()


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def merkle_root(leaves: list[bytes]) -> bytes:
    """As before Savanna (Leap, merkle.cpp)."""
    while len(leaves) > 1:
        leaves = leaves + leaves[-1:] * (len(leaves) % 2)
        leaves = [sha256(bytes([left[0] & 127]) + left[1:] + bytes([right[0] | 128]) + right[1:])
                  for left, right in zip(leaves[::2], leaves[1::2], strict=True)]
    return leaves[0] if leaves else bytes(32)


class FullBlock(Block):
    """Has this many executed transactions, and an extension that pads it to the size of the options."""

    def __init__(self, previous: bytes, slot: int, transactions: int) -> None:
        height = struct.pack('>I', struct.unpack('>I', previous[:4])[0] + 1)
        usage, receipts, digests = b'\0' + struct.pack('<I', 100) + b'\0', [], []
        for number in range(transactions):
            data = (height + struct.pack('>I', number)).ljust(TRANSACTION_BYTES - 50, b'\0')
            packed = sized(bytes(13) + b'\0\1' + name('eosio') + name('nonce') + b'\0' + sized(data) + b'\0')
            receipts.append(usage + b'\1\0\0\0' + packed)
            digests.append(sha256(usage + sha256(b'\0' + packed + sha256(b'\0\0'))))
        header = struct.pack('<I', slot) + name('eosio') + bytes(2) + previous + merkle_root(digests) + bytes(32 + 4 + 2)
        self.id = height + sha256(header)[4:]
        start = header + bytes(66) + varuint(transactions) + b''.join(receipts) + b'\1' + struct.pack('<H', 9)
        self.data = start + sized(bytes(options.size - len(start)))


def fill(leader: Peer) -> int:
    between_snapshots = min(SNAPSHOT_ENTRIES, math.ceil(SNAPSHOT_BYTES / options.size))
    # The log also has some entries that are no blocks.
    count: int = options.blocks or (math.ceil(SNAPSHOT_ENTRIES / between_snapshots) + 1) * between_snapshots - 5
    per_block = 0 if options.without_transactions else options.size // TRANSACTION_BYTES - 1
    submitter, head = Submitter(timeout=60), FIRST_ID
    for slot in range(1, count + 1):
        is_indexed = (count - slot - 1) * per_block < INDEXED_TRANSACTIONS
        block = FullBlock(head, slot, per_block if is_indexed else 0)
        status, answer = submitter.post(leader, block)
        require(f'block {slot} was not committed: {answer}', status == 200)
        head = block.id
    return count


def producer(peers: list[Peer]) -> Peer:
    found: Peer = until(
        'a peer may produce', lambda: next((peer for peer in peers if peer.get('can_produce').get('can_produce')), None), PATIENCE_S)
    return found


def evict(folder: Path) -> None:
    for file in folder.rglob('prodha.db*'):
        with file.open('rb') as data:
            os.fsync(data.fileno())
            os.posix_fadvise(data.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def restart(peer: Peer) -> dict[str, float]:
    evict(peer.state)
    start = time.monotonic()
    peer.start()
    until('the peer answers', lambda: peer.get('status', 60), PATIENCE_S, 0.005)
    answers = last_read = time.monotonic()
    read = counter(peer.pid, 'io', 'rchar')
    while time.monotonic() < last_read + QUIET_S:
        time.sleep(0.02)
        if (now := counter(peer.pid, 'io', 'rchar')) > read + QUIET_BYTES:
            read, last_read = now, time.monotonic()
    figures = {'answers after, s': answers - start, 'scans end after, s': last_read - start, 'read, MB': read / 1e6,
               'peak memory, MB': megabytes(peer.pid, 'VmHWM')}
    start = time.monotonic()
    _, output = peer.prodha('log', '-n', '3600', '-o', 'json', '--timeout', '60s', must=True)
    figures['log -n 3600, s'] = time.monotonic() - start
    peer.stop()
    return figures | {'entries shown': output.count('"index"')}


def report(blocks: int, peer: Peer) -> None:
    stored = sum(file.stat().st_size for file in peer.state.rglob('prodha.db*'))
    print(f'{blocks} blocks of {options.size} bytes, {stored / 1e9:.2f} GB of data', flush=True)
    rounds = [restart(peer) for _ in range(options.rounds)]
    for figure in rounds[0]:
        values = [one[figure] for one in rounds]
        print(f'  {figure}: median {statistics.median(values):.2f}, {min(values):.2f} to {max(values):.2f}', flush=True)


with Workspace(options.filled_by or options.prodha, parent=options.folder) as workspace:
    group = Group.on_new_machines(workspace)
    # So long that a slow disk causes no election.
    group.configure({'leadership_expiry_ms': 5600, 'election_timeout_lower_bound_ms': 4000, 'election_timeout_upper_bound_ms': 8000})
    group.start()
    writer = producer(group.peers)
    group.wait_until_agreed()
    measured, spare = [peer for peer in group.peers if peer is not writer]
    spare.stop()
    committed = fill(writer)
    for each in group.peers:
        each.stop()
    link = measured.machine.folder / 'bin/prodha'
    link.unlink()
    link.symlink_to(options.prodha)
    report(committed, measured)
