#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What a switch between two regions costs, as an ordinary node of the chain sees it. Each region has two real nodeos and a witness,
with the files of `prodha setup`, in network namespaces. Beside Spring, the chain runs Savanna.

sole     A sole producer's planned switch: the time slots without a block.
several  The same as one of four producers. The commands are spread evenly over the round, and all producers' slots count.
forced   A sole producer's active region is cut off and killed: the time from the forced command to the first block.

Needs root, nftables and iproute2, and /dev/net/tun for --distance; PRODHA and PRODHA_NODEOS name the programs.
"""
import argparse
import itertools
import random
import statistics
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.audit import Loss
from harness.nodeos import is_spring
from harness.regions import ROUND_SECONDS, Deployment, Regions
from harness.results import Tally
from harness.slots import SLOT_SECONDS, TURN_SLOTS, time_of
from harness.waiting import until
from harness.workspace import Workspace

KINDS = ('sole', 'several', 'forced')
# The time that an operator takes at least to decide on a forced switch.
DECISION_SECONDS = 10


def planned_switch(regions: Regions, phase: float) -> int:
    """The command is given `phase` seconds into a round. Returns the empty slots until the new region has made a whole turn."""
    period = SLOT_SECONDS if regions.deployment.is_sole_producer else ROUND_SECONDS
    regions.wait_until_ready()
    given = regions.fail_over(wait_for_moment=lambda: time.sleep((phase - time.time()) % period))
    first = regions.wait_for_blocks(time.time())
    # One more turn shows whether the next producer has kept the last block.
    end = time_of(first.slot + TURN_SLOTS + (0 if regions.deployment.is_sole_producer else TURN_SLOTS))
    until('the chain has passed that turn', lambda: time_of(regions.observer.arrivals[-1].slot) > end)
    return sum(b.slot - a.slot - 1 for a, b in itertools.pairwise(regions.observer.chain()) if given < time_of(b.slot) <= end)


def forced_switch(regions: Regions) -> float:
    """Returns the seconds from the command's start to the arrival of the first block, after it has restored the lost region."""
    regions.wait_until_ready()
    lost = regions.active
    regions.network.lose(lost.region)
    regions.kill(*lost.peers)
    time.sleep(DECISION_SECONDS + random.uniform(0, SLOT_SECONDS))
    given = regions.fail_over('--force', '--accept-loss')
    seconds = regions.wait_for_blocks(given).time - given
    regions.reconnect(lost)
    snapshot = regions.snapshot()
    for peer in lost.guards():
        regions.restore(peer, snapshot)
    return seconds


def measure_planned(regions: Regions, kind: str, rounds: int) -> str:
    missed = []
    for number in range(rounds):
        missed.append(planned_switch(regions, number * ROUND_SECONDS / rounds + random.uniform(0, SLOT_SECONDS)))
        print(f'{kind}, to the {regions.active.region}: {missed[-1]} slots', flush=True)
    regions.audit(Loss())
    return 'slots missed: ' + ', '.join(f'{count} in {missed.count(count)}' for count in sorted(set(missed)))


def measure_forced(regions: Regions, rounds: int) -> str:
    times = []
    for _ in range(rounds):
        times.append(forced_switch(regions))
        print(f'forced, to the {regions.active.region}: {times[-1]:.2f} s', flush=True)
    return f'first block after {statistics.median(times):.2f} s (median), longest {max(times):.2f} s'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=10, help='of each kind')
    parser.add_argument('--only', nargs='*', choices=KINDS, default=KINDS, metavar='KIND', help=', '.join(KINDS))
    parser.add_argument('--distance', type=float, default=0, help='the round trip between the regions and to the node outside, in ms')
    parser.add_argument('--addresses', action='store_true', help='use no host names; versions up to 0.5.0 need this')
    options = parser.parse_args()
    tally = Tally()
    with tally.reported():
        for kind in options.only:
            with Workspace() as workspace:
                deployment = Deployment(
                    is_sole_producer=kind != 'several', has_witness=True, has_savanna=is_spring(workspace.nodeos), has_full_blocks=False)
                regions = Regions(workspace, deployment, options.distance)
                if options.addresses:
                    regions.use_addresses()
                regions.start()
                figures = measure_forced(regions, options.rounds) if kind == 'forced' else measure_planned(regions, kind, options.rounds)
                tally.ok(f'{kind}, {options.rounds} rounds: {figures}')


main()
