# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Everyday incidents, and the blocks that the chain keeps of the turns during or after them."""
from functools import partial

from harness.group import follows
from harness.slots import sleep_until
from harness.waiting import until

from .chain import Chain
from .guarded import gate_of
from .report import Row, blocks_row
from .schedule import GUARDED, PLAIN, TURN

# Slots from the start of a turn until work on the producer's machines can begin without touching it.
AFTER_THE_TURN = TURN + 2
# The next producer has built on an earlier block long before blocks arrive that are so late.
DROPPED_SECONDS = 3
LAG_SECONDS = 6
LAG_SLOTS_BEFORE_THE_TURN = 16


def turns_afterwards(chain: Chain, what: str, rounds: int) -> Row:
    return blocks_row(what, *chain.kept_by_both(chain.next_turns(rounds)))


def after_a_turn(chain: Chain) -> None:
    """Lets the group make a turn, so that its log has a last block."""
    sleep_until(chain.schedule.next_turn(GUARDED) + AFTER_THE_TURN)


def no_block_log(chain: Chain, rounds: int) -> list[Row]:
    group = chain.group
    for node in (*(peer.nodeos for peer in group.peers), chain.plain):
        node.add('block-log-retain-blocks = 0')
        node.restart()
        group.wait_until_well(chain.outside)
    # A turn after its own, the group's last block is irreversible with Savanna, and nodeos has forgotten it.
    sleep_until(chain.schedule.next_turn(GUARDED) + 2 * TURN)
    for peer in (*group.followers(), group.leader()):
        peer.stop()
        peer.start()
        until(f'peer {peer.id} is back', partial(follows, peer, chain.outside))
    return [turns_afterwards(chain, 'blocks a turn without a block log, after each prodha was restarted', rounds)]


def snapshots(chain: Chain, rounds: int) -> list[Row]:
    group = chain.group
    after_a_turn(chain)
    # With Savanna it is ready before the group's next turn, so no nodeos will have the group's last block.
    snapshot = chain.outside.snapshot()
    for peer in group.peers:
        peer.stop()
        peer.nodeos.restart_from(snapshot)
        peer.start()
        until(f'peer {peer.id} is back', partial(follows, peer, chain.outside))
    chain.plain.restart_from(snapshot)
    until('the plain nodeos has caught up', lambda: chain.plain.head() >= chain.outside.head())
    return [turns_afterwards(chain, 'blocks a turn after each nodeos was started from a snapshot', rounds)]


def by_hand(chain: Chain, rounds: int) -> list[Row]:
    """Two prodha die, so the operator runs one nodeos with its old configuration for a turn."""
    group, node = chain.group, chain.group[1].nodeos
    after_a_turn(chain)
    group[1].kill()
    group[2].kill()
    guarded_config, node.config = node.config, chain.unguarded_config
    node.restart()
    if not chain.kept(chain.schedule.next_turn(GUARDED)):
        raise RuntimeError('the nodeos that was run by hand made no block')
    group[2].start()
    node.config = guarded_config
    node.restart()
    group[1].start()
    return [turns_afterwards(chain, 'blocks a turn after a plain nodeos made one turn for the group', rounds)]


def send_last_blocks_late(chain: Chain, producer: str, count: int) -> int:
    """Returns the turn. The delay begins with a block, not at a time, so that it hits the same blocks of both producers."""
    turn = chain.schedule.wait_for_slot(producer, 0)
    until('the turn continues', lambda: chain.after.head_slot() >= turn + TURN - 1 - count, every=0.02)
    with chain.relays.late(producer, DROPPED_SECONDS):
        sleep_until(turn + TURN + 1)
    return turn


def dropped_blocks(chain: Chain, rounds: int) -> list[Row]:
    """One block is late in the first round, two in the second, and so on up to four."""
    turns = []
    for index in range(rounds):
        turns.append(send_last_blocks_late(chain, GUARDED, count=1 + index % 4))
        send_last_blocks_late(chain, PLAIN, count=1 + index % 4)
    return [
        blocks_row('blocks of turns whose last blocks reach the next producer too late', *chain.kept_by_both(turns)),
        turns_afterwards(chain, 'blocks of the turn after those', rounds=1)]


def lagging_leader(chain: Chain, rounds: int) -> list[Row]:
    """The plain producer is left alone: the group has two nodeos that are well, so it must lose nothing."""
    turns = []
    for _ in range(rounds):
        chain.group.wait_until_well(chain.outside)
        turns.append(chain.schedule.wait_for_slot(GUARDED, -LAG_SLOTS_BEFORE_THE_TURN))
        with chain.relays.late(gate_of(chain.group.leader()), LAG_SECONDS):
            sleep_until(turns[-1] + TURN)
    return [blocks_row(f"blocks a turn while the leader's nodeos gets blocks {LAG_SECONDS} s late", *chain.kept_by_both(turns))]
