#!/usr/bin/env python3
"""Whether the memory of a group's peers levels off once their windows of recent blocks and transactions are full.

The group has two nodeos, a witness and the files of `prodha setup`. Its blocks have transactions, and the lead moves at regular heights.
A node outside is a second producer, so that the windows of blocks that arrive from outside fill, too.
A window of 20,000 blocks takes nearly three hours to fill, so all peers and nodeos share a fast clock. It needs root and a C compiler.
"""
import argparse
import os
import random
import sys
import time
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness import antelope, chain, fast_clock
from harness.group import Group
from harness.machine import Machine
from harness.networks import Switch
from harness.nodeos import DEVELOPMENT_KEY, Nodeos
from harness.slots import SLOT_SECONDS, time_in
from harness.usage import megabytes
from harness.waiting import eventually, until
from harness.workspace import Workspace, program

# On the fast clock, each pause of the computer seems as many times longer. The election time-outs and the lease follow from the heartbeat.
HEARTBEAT_MS = 1000
TRANSACTION_BYTES, LIFETIME_SECONDS = 100, 120
# The most transactions in one call to nodeos.
BATCH = 100
SAMPLE_BLOCKS, TRANSFER_BLOCKS = 1000, 5000


class Load:
    """One client sends to the API of any peer, and waits for each answer. The other transactions go straight to the leader's nodeos, which is cheaper."""

    def __init__(self, group: Group, per_block: int) -> None:
        self.group, self.per_block = group, per_block
        self.leader = group.leader()
        self.confirmed = self.accepted = 0
        self.read_chain()

    def read_chain(self) -> None:
        node = self.leader.nodeos
        info = node.info()
        self.head = info['head_block_num']
        self.header = (*node.reference(), int(time_in(info['head_block_time'])) + LIFETIME_SECONDS)

    def transaction(self) -> bytes:
        # The account accepts an action that it does not know.
        return antelope.transaction(*self.header, [('fill', os.urandom(TRANSACTION_BYTES))], reuses_nonce=True)[1]

    def send_to_peer(self) -> None:
        self.confirmed += 'block_id' in random.choice(self.group.peers).request('/v1/chain/send_transaction', self.transaction())[1]

    def send_to_nodeos(self) -> None:
        self.read_chain()
        if (due := min(BATCH, self.head * self.per_block - self.confirmed - self.accepted)) > 0:
            answers = self.leader.nodeos.call('chain/push_transactions', b'[%s]' % b','.join(self.transaction() for _ in range(due)))
            self.accepted += sum('error' not in answer['processed'] for answer in answers)


def start_group(workspace: Workspace, speed: int, is_sole: bool) -> Group:
    network = Switch(workspace)
    group = Group.on_new_machines(workspace, network=network)
    group[3].is_witness = True
    outside = Nodeos(Machine(workspace, 9, network, name='outside'))
    outside.add(f'producer-name = {chain.RIVAL}', 'enable-stale-production = true', DEVELOPMENT_KEY)
    plain = Nodeos(group[1].machine)
    plain.produce_as_eosio()
    plain.dial((outside.machine.host, outside.p2p[1]))
    group.setup('--nodeos-config', plain.write_configuration(), '--witness', group[3].machine.host, *['--sole-producer'] * is_sole, '--yes')
    clock = fast_clock.library(workspace, speed)
    outside.machine.variables['LD_PRELOAD'] = str(clock)
    outside.start()
    for peer in group.peers:
        peer.file.write_text(f'{peer.file.read_text()}heart_beat_interval_ms: {HEARTBEAT_MS}\n')
        peer.machine.variables['LD_PRELOAD'] = str(clock)
    group.start(with_nodeos=True)
    eventually('the group is activated', lambda: ((result := group[3].prodha('activate', '--yes'))[0] == 0, result), every=1)
    until('both nodeos have blocks', lambda: all(peer.nodeos.head() > 20 for peer in group.guards()))
    if not is_sole:
        chain.add_rival(outside)
    return group


def run(workspace: Workspace, speed: int, blocks: int, per_block: int, is_sole: bool) -> None:
    group = start_group(workspace, speed, is_sole)
    load, start = Load(group, per_block), time.monotonic()
    for step in (load.send_to_peer, load.send_to_nodeos):
        workspace.repeat(step, 2 * SLOT_SECONDS / speed)

    def has_block(height: int) -> bool:
        for peer in group.peers:
            peer.require_running()
        load.leader = group.leader()
        return load.head >= height

    print('anonymous / resident memory in MB; * marks the leader, and peer 3 is the witness', flush=True)
    for height in range(SAMPLE_BLOCKS, blocks + 1, SAMPLE_BLOCKS):
        until(f'the chain has block {height}', partial(has_block, height), 2 * SAMPLE_BLOCKS * SLOT_SECONDS, every=2)
        sizes = (f'{peer.id}{"*" * (peer is load.leader)} {megabytes(peer.pid, "RssAnon"):.1f} / {megabytes(peer.pid, "VmRSS"):.1f}' for peer in group.peers)
        print(f'minute {(time.monotonic() - start) / 60:.0f}, block {height}, {load.confirmed + load.accepted} transactions ({load.confirmed} through peers): '
              + ', '.join(sizes), flush=True)
        if height % TRANSFER_BLOCKS == 0 and height < blocks:
            code, text = load.leader.prodha('transfer', '--yes')
            if code:
                print(f'the transfer exits with {code}: {text}', flush=True)
    print('peak of the resident memory: ' + ', '.join(f'{peer.id} {megabytes(peer.pid, "VmHWM"):.1f}' for peer in group.peers))


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--nodeos', type=program, required=True)
parser.add_argument('--speed', type=int, default=4, help='how many times as fast the clock runs')
parser.add_argument('--blocks', type=int, default=56_000, help='of the chain; the group makes half of them')
parser.add_argument('--per-block', type=int, default=13, help='transactions; from 13 on, 20,000 blocks fill the index of 250,000')
parser.add_argument('--sole', action='store_true', help='the node outside only follows, and the group makes all blocks')
options = parser.parse_args()
with Workspace(options.prodha, options.nodeos) as space:
    run(space, options.speed, options.blocks, options.per_block, options.sole)
