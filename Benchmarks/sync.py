#!/usr/bin/env python3
"""How much longer a new node takes to sync through the p2p gate than from the nodeos behind it.

A sole producer's chain of empty blocks is made under a fast clock, which needs faketime and strace. Empty blocks are the gate's worst case, because the new node
applies them fastest. New nodes then take the chain from a follower, in turns directly and through its gate.
"""
import argparse
import shutil
import statistics
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.group import Group
from harness.machine import Machine
from harness.nodeos import GENESIS, Nodeos
from harness.waiting import until
from harness.workspace import Address, Workspace, program, written

# libfaketime rounds a short timer down to zero, which disarms a timerfd. Without one, nodeos uses the timeout of epoll.
FAST_CLOCK = (
    'strace', '-D', '-f', '--seccomp-bpf', '-o', '/dev/null', '-e', 'trace=timerfd_create', '-e', 'inject=timerfd_create:error=ENOSYS',
    'env', 'LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1', 'FAKETIME=-30d x150', 'FAKETIME_DONT_FAKE_MONOTONIC=1',
    'FAKETIME_FORCE_MONOTONIC_FIX=0', 'FAKETIME_DISABLE_SHM=1', 'NO_FAKE_STAT=1')

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--nodeos', type=program, required=True)
parser.add_argument('--blocks', type=int, default=20_000)
parser.add_argument('--rounds', type=int, default=5)
parser.add_argument('--chain', type=Path, help='a folder that keeps the chain for the next run')
options = parser.parse_args()


def make_chain(workspace: Workspace, folder: Path) -> None:
    node = Nodeos(Machine(workspace, name='history'))
    node.produce_as_eosio()
    # Its clock makes every time limit short.
    node.set('http-max-response-time-ms', -1)
    node.write_configuration()
    node.launch(*FAST_CLOCK, workspace.nodeos, '--config-dir', node.folder, '--data-dir', folder, '--genesis-json', GENESIS)
    until('the chain is made', lambda: node.head() > options.blocks, 600 + options.blocks / 20)
    node.stop()


def sync(workspace: Workspace, name: str, source: Address) -> float:
    """Returns the seconds."""
    node = Nodeos(Machine(workspace, name=name))
    node.start()
    start = time.monotonic()
    node.call('net/connect', written(source))
    until(f'{name} has the chain', lambda: node.head() >= options.blocks, 600, every=0.05)
    seconds = time.monotonic() - start
    node.kill()
    shutil.rmtree(node.folder)
    return seconds


with Workspace(options.prodha, options.nodeos) as workspace:
    chain = options.chain or Machine(workspace, name='chain').folder / 'data'
    if not chain.exists():
        make_chain(workspace, chain)
    group = Group.on_new_machines(workspace)
    group.configure({'nodeos': {}})
    for peer in group.peers:
        shutil.copytree(chain, peer.nodeos.folder / 'data')
    group.start(with_nodeos=True)
    group.leader().nodeos.wait_for_blocks(5)
    follower = group.followers()[0]
    ratios = []
    for number in range(options.rounds):
        direct, gated = sync(workspace, f'direct-{number}', follower.nodeos.p2p), sync(workspace, f'gated-{number}', follower.gate)
        ratios.append(gated / direct)
        print(f'{options.blocks} blocks: directly {direct:.1f} s, through the gate {gated:.1f} s, ratio {ratios[-1]:.2f}', flush=True)
    print(f'median ratio {statistics.median(ratios):.2f}')
