# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The scenarios by name. Neighbours with the same layout share a chain."""
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from . import costs, incidents
from .chain import Chain, Layout
from .report import Row
from .soak import soak
from .traffic import traffic

DISTANT = Layout(distance=0.04, relays_local_links=True)
DIRECT = Layout()
SITES = Layout(peer_round_trip=0.03)
FULL_SCHEDULE = Layout(producers=21, distance=0.04)
# Transactions a second in the scenarios that bring no load of their own.
QUIET_RATE = 5


@dataclass(frozen=True)
class Scenario:
    name: str
    family: str
    summary: str
    layout: Layout
    run: Callable[[Chain], list[Row]]
    needs_spring: bool = False


def scenarios(rounds: int, minutes: float) -> list[Scenario]:
    def with_traffic(run: Callable[[Chain], list[Row]], chain: Chain) -> list[Row]:
        with traffic(chain.outside, QUIET_RATE):
            return run(chain)

    def incident(name: str, summary: str, run: Callable[[Chain, int], list[Row]]) -> Scenario:
        return Scenario(name, 'incidents', summary, DISTANT, partial(with_traffic, lambda chain: run(chain, rounds)))

    def cost(name: str, summary: str, run: Callable[[Chain, int], list[Row]], layout: Layout = DIRECT) -> Scenario:
        return Scenario(name, 'cost', summary, layout, lambda chain: run(chain, rounds))

    return [
        incident('snapshots', 'each nodeos is started from a snapshot, and its prodha restarted', incidents.snapshots),
        incident('by-hand', 'a plain nodeos makes one turn, and the group returns', incidents.by_hand),
        incident('dropped-blocks', 'the next producer drops the last blocks of each turn', incidents.dropped_blocks),
        incident('lagging-leader', "the leader's nodeos lags, and the followers' are well", incidents.lagging_leader),
        # The last on its chain, because the nodes stay without a block log.
        # Leap 4.1 without a block log exits at its next irreversible block if its chain began with a snapshot.
        replace(incident('no-block-log', 'no nodeos has a block log, and each prodha is restarted (Spring only)',
                         incidents.no_block_log), needs_spring=True),
        cost('small-blocks', 'the delay of small blocks', partial(costs.delay, costs.SMALL_BLOCKS)),
        # Before the heavy loads, which would count towards its peak of memory.
        cost('many-peers', f'memory, CPU and links of the leader with {costs.CROWD} p2p peers', costs.crowd),
        cost('many-transactions', 'the delay at 400 transactions a second', partial(costs.delay, costs.MANY_TRANSACTIONS)),
        cost('large-blocks', 'the delay of blocks of 1 MB', partial(costs.delay, costs.LARGE_BLOCKS)),
        cost('distant-peers', 'the same with a round trip of 30 ms between the peers',
             partial(costs.delay, costs.LARGE_BLOCKS), SITES),
        Scenario('soak', 'soak', 'one of 21, while peers are restarted, killed and started from snapshots', FULL_SCHEDULE,
                 partial(with_traffic, lambda chain: soak(chain, minutes))),
    ]
