#!/usr/bin/env python3
"""How long no block is committed when the active region is switched with `prodha failover`.

Two regions of three peers on loopback, and a client that commits block after block, as fast as it can, at whichever peer
produces. Planned: the longest gap between two blocks while the command runs. Forced: the peers of the active region stand
still (SIGSTOP); from the command's start, which is its confirmation, to the first block; then they go on (SIGCONT): how long
until the last of them is standby.
"""
import argparse
import itertools
import json
import statistics
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.blocks import FIRST_ID, Block, Submitter
from harness.group import Group
from harness.waiting import NO_ANSWER, until
from harness.workspace import Workspace, program

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--rounds', type=int, default=20)
parser.add_argument('--forced', type=int, default=5, help='rounds of forced switches')
parser.add_argument('--json', action='store_true')
options = parser.parse_args()


def start_regions(workspace: Workspace) -> list[Group]:
    regions = [Group.on_new_machines(workspace), Group.on_new_machines(workspace, (4, 5, 6), region='west')]
    listed = [{'name': group.region, 'peers': [{'id': peer.id, 'api': f'127.0.0.1:{peer.api}'} for peer in group.peers]}
              for group in regions]
    for group in regions:
        group.configure({'regions': listed, 'is_active_raft_cluster': group is regions[0]})
        group.start()
    for group in regions:
        group.wait_until_agreed()
    return regions


class Committer(threading.Thread):
    """Hands in the next block at whichever peer takes it."""

    def __init__(self, *regions: Group) -> None:
        super().__init__(daemon=True)
        self.head, self.slot = FIRST_ID, 1_000_000
        self.times: list[float] = []
        self.ended, self.submitter = threading.Event(), Submitter(timeout=0.1)
        self.peers = [peer for group in regions for peer in group.peers]
        self.target = 0

    def run(self) -> None:
        block = None
        while not self.ended.is_set():
            if block is None:
                self.slot += 1
                block = Block(self.head, self.slot)
            peer = self.peers[self.target]
            try:
                status, answer = self.submitter.post(peer, block)
            except NO_ANSWER:
                status, answer = 0, None
            if status == 200:
                self.head, block = block.id, None
                self.times.append(time.monotonic())
                continue
            reason = answer['error']['name'] if answer else None
            if reason in ('unlinkable', 'conflicts_with_head', 'stale'):
                # After a forced switch the chain goes on from another block.
                head = peer.get('status').get('production', {}).get('head')
                if head and reason != 'stale':
                    self.head, block = bytes.fromhex(head['block_id']), None
                    continue
            self.target = (self.target + 1) % len(self.peers)
            time.sleep(0.0005)

    def since(self, start: float) -> tuple[float, float]:
        """The longest gap between blocks from then on, and the time to the first, in ms."""
        times = [t for t in self.times if t >= start]
        before = [t for t in self.times if t < start][-1:]
        line = before + times
        return max(b - a for a, b in itertools.pairwise(line)) * 1000, (times[0] - start) * 1000


def failover(to: Group, *more: str) -> None:
    to[1].prodha('failover', '--region', to.region, '--confirm', to.region, '-o', 'json', *more, must=True)


def wait_for_fence(group: Group) -> None:
    until(f'{group.region} is standby', lambda: all(peer.get('region', 0.5).get('state') == 'standby' for peer in group.peers), 30, 0.002)


def advance(client: Committer, count: int = 50) -> None:
    goal = len(client.times) + count
    until('blocks are committed', lambda: len(client.times) >= goal, 30, 0.002)


planned, forced, fenced = [], [], []
with Workspace(options.prodha) as workspace:
    active, standby = start_regions(workspace)
    client = Committer(active, standby)
    client.start()
    workspace.callback(client.ended.set)
    advance(client)
    for _ in range(options.rounds):
        time.sleep(0.5)
        start = time.monotonic()
        failover(standby)
        advance(client)
        planned.append(client.since(start)[0])
        active, standby = standby, active
        if not options.json:
            print(f'planned, to {active.region}: {planned[-1]:.0f} ms', flush=True)
    for _ in range(options.forced):
        # Heard of by the other region, and its last block with it.
        time.sleep(2.5)
        for peer in active.peers:
            peer.freeze()
        time.sleep(4)
        start = time.monotonic()
        failover(standby, '--force', '--accept-loss', '--timeout', '500ms')
        advance(client)
        forced.append(client.since(start)[1])
        contact = time.monotonic()
        for peer in active.peers:
            peer.thaw()
        wait_for_fence(active)
        fenced.append((time.monotonic() - contact) * 1000)
        active.wait_until_agreed()
        if not options.json:
            print(f'forced, to {standby.region}: {forced[-1]:.0f} ms; {active.region} was standby after {fenced[-1]:.0f} ms', flush=True)
        active, standby = standby, active

summary = {name: {'rounds': len(values), 'median_ms': round(statistics.median(values)), 'min_ms': round(min(values)),
                  'max_ms': round(max(values))}
           for name, values in (('planned', planned), ('forced', forced), ('fenced', fenced)) if values}
if options.json:
    print(json.dumps(summary))
else:
    for name, s in summary.items():
        print(f"{name}: {s['rounds']} rounds, median {s['median_ms']} ms, {s['min_ms']} to {s['max_ms']} ms")
