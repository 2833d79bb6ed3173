# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What the gates cost while nothing fails: the delay of blocks, and the leader's memory and CPU."""
import contextlib
import re
import statistics
import time
from collections.abc import Iterator
from dataclasses import dataclass

from harness.p2p import UnlistedNode, kept_alive
from harness.slots import SLOT_SECONDS, slot_in, time_in
from harness.usage import cpu_seconds, megabytes

from .chain import Chain
from .report import Row, blocks_row
from .schedule import GUARDED, PLAIN, TURN
from .traffic import traffic

# nodeos logs this line when it has applied a block.
RECEIVED = re.compile(r'(\d{4}-\S+)\s.*Received block \S+ #\d+ @ (\S+) signed by (\S+) \[trxs: (\d+)')
# A measurement with a smaller share of the offered transactions in its blocks is not one of that load.
LEAST_SHARE_OF_LOAD = 0.8
CROWD = 250
CROWD_RATE = 30
MOST_MEGABYTES = 70
MOST_CPU_PERCENT = 10


@dataclass(frozen=True)
class Load:
    title: str
    # Transactions a second, and further bytes in each.
    rate: int
    padding: int
    # The most that the group may add to the median delay, besides one round trip between its peers.
    most_added_ms: int


SMALL_BLOCKS = Load('small blocks', rate=5, padding=0, most_added_ms=10)
MANY_TRANSACTIONS = Load('400 transactions a second', rate=400, padding=0, most_added_ms=15)
LARGE_BLOCKS = Load('blocks of 1 MB', rate=40, padding=50_000, most_added_ms=25)


@dataclass(frozen=True)
class Arrivals:
    """A producer's blocks at the next producer. The delay counts from the slot, before which nodeos sends a block."""

    # By the number of the turn in the measurement, and the place in that turn.
    delays_ms: dict[tuple[int, int], float]
    transactions_a_second: float

    @property
    def median_ms(self) -> float:
        return statistics.median(self.delays_ms.values())

    def later_than(self, other: 'Arrivals') -> list[float]:
        """Spring sends each block of a turn 37 ms earlier than the one before, so only blocks of one place compare."""
        return [delay - other.delays_ms[place] for place, delay in self.delays_ms.items() if place in other.delays_ms]


def arrivals(chain: Chain, producer: str, turns: list[int]) -> Arrivals:
    places = {turn + place: (number, place) for number, turn in enumerate(turns) for place in range(TURN)}
    delays, counts = {}, []
    for logged, slot, signer, count in RECEIVED.findall(chain.after.log()):
        if signer == producer and (place := places.get(slot_in(slot))):
            delays[place] = 1000 * (time_in(logged) - time_in(slot))
            counts.append(int(count))
    if not delays:
        raise RuntimeError(f'{chain.after.log_file} has no block of {producer}')
    return Arrivals(delays, statistics.mean(counts) / SLOT_SECONDS)


def delay(load: Load, chain: Chain, rounds: int) -> list[Row]:
    # The load has a turn to become steady.
    chain.schedule.wait_for_slot(GUARDED, -TURN - 2)
    with traffic(chain.outside, load.rate, load.padding):
        turns = chain.next_turns(rounds)
        blocks = chain.kept_by_both(turns)
    guarded = arrivals(chain, GUARDED, turns)
    plain = arrivals(chain, PLAIN, [chain.schedule.turn_after(turn, PLAIN) for turn in turns])
    low, added, high = statistics.quantiles(guarded.later_than(plain), n=4)
    bound = load.most_added_ms + 1000 * chain.layout.peer_round_trip
    rates = guarded.transactions_a_second, plain.transactions_a_second
    return [
        Row(f'{load.title}: median ms from the slot to the next producer; at most {bound:.0f} more',
            f'{guarded.median_ms:.0f} (**{added:+.0f}**)', f'{plain.median_ms:.0f}', round(added) <= bound),
        Row('ms more for the middle half of the blocks', f'{low:+.0f} to {high:+.0f}', '', holds=True),
        Row(f'transactions a second in those blocks, of {load.rate}', f'{rates[0]:.0f}', f'{rates[1]:.0f}',
            min(rates) >= LEAST_SHARE_OF_LOAD * load.rate),
        blocks_row('blocks a turn', *blocks)]


@contextlib.contextmanager
def cpu_percentages(pids: tuple[int, ...]) -> Iterator[list[float]]:
    """The list is filled at the end."""
    percentages: list[float] = []
    start, used = time.monotonic(), [cpu_seconds(pid) for pid in pids]
    yield percentages
    seconds = time.monotonic() - start
    percentages += [100 * (cpu_seconds(pid) - before) / seconds for pid, before in zip(pids, used, strict=True)]


def crowd(chain: Chain, rounds: int) -> list[Row]:
    """The leader's gate and the plain nodeos get the same number of p2p peers."""
    chain.schedule.wait_for_slot(GUARDED, -2 * TURN)
    leader = chain.group.leader()
    pids = leader.pid, chain.plain.pid
    crowds = [
        [UnlistedNode(target, chain.outside.info(), number) for number in range(CROWD)]
        for target in (leader.gate, chain.plain.p2p)]
    with kept_alive(crowds[0] + crowds[1]):
        with cpu_percentages(pids) as quiet_cpu:
            chain.kept_by_both(chain.next_turns(1))
        with traffic(chain.outside, CROWD_RATE), cpu_percentages(pids) as cpu:
            blocks = chain.kept_by_both(chain.next_turns(rounds))
        linked = [sum(peer.is_linked() for peer in peers) for peers in crowds]
    still_leads = chain.group.leader() == leader
    memory = [megabytes(pid, 'VmHWM') for pid in pids]
    return [
        Row(f'p2p peers linked, of {CROWD}', str(linked[0]), str(linked[1]), linked[0] == CROWD),
        Row('the leader has stayed the same', 'yes' if still_leads else 'no', '', still_leads),
        Row(f'peak MB of the leading prodha, at most {MOST_MEGABYTES}, and of the plain nodeos',
            f'{memory[0]:.0f}', f'{memory[1]:.0f}', memory[0] <= MOST_MEGABYTES),
        Row(f'% of a core for the leading prodha, at most {MOST_CPU_PERCENT}, and for the plain nodeos',
            f'{quiet_cpu[0]:.1f}', f'{quiet_cpu[1]:.1f}', quiet_cpu[0] <= MOST_CPU_PERCENT),
        Row(f'the same while every p2p peer gets {CROWD_RATE} transactions a second',
            f'{cpu[0]:.1f}', f'{cpu[1]:.1f}', cpu[0] <= MOST_CPU_PERCENT),
        blocks_row('blocks a turn', *blocks)]
