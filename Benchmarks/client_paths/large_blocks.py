# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Fills blocks of the largest size that prodha admits. The transactions go straight to nodeos, because a peer paces such long ones."""
import os
import struct
import time

from harness import antelope
from harness.nodeos import Nodeos
from harness.slots import slot_in

from .deployment import target
from .load import Load, run

# Leaves room for the header within the 8 MiB of a p2p message.
BLOCK_BYTES = 8_300_000
TRANSACTION_BYTES = 450_000
CLIENTS = 24
# Those of the genesis file, but for the size of a block.
PARAMETERS = struct.pack('<Q14I2H', BLOCK_BYTES, 9000, 524_288, 12, 500, 20, 100, 200_000, 1000, 150_000, 100, 3600, 600, 3_888_000, 4096, 4, 6)


def fill(node: Nodeos, seconds: float) -> tuple[float, int, int]:
    """Returns the transactions a second, the bytes of the largest block, and the missed slots. Replaces the contract of eosio."""
    node.push('the parameters can be set', [antelope.contract('set_blockchain_parameters_packed', [antelope.ADDRESS, antelope.SIZE])])
    node.push('the parameters are set', [('', PARAMETERS)])
    node.wait_for_blocks(2)
    at, reference, expiration = target(node), node.reference(), int(time.time()) + 600
    count = int(2 * seconds * BLOCK_BYTES / TRANSACTION_BYTES)
    bodies = (antelope.transaction(*reference, expiration, [('fill', os.urandom(TRANSACTION_BYTES))], reuses_nonce=True)[1] for _ in range(count))
    load = Load(at, iter([at.request('send_transaction', body) for body in bodies]), CLIENTS)
    first = node.info()
    run([load], seconds)
    node.wait_for_blocks(4)
    last = node.info()
    heights = range(first['head_block_num'] + 1, last['head_block_num'] + 1)
    fullest = max(len(node.call('chain/get_raw_block', {'block_num_or_id': height})['transactions']) for height in heights)
    return load.rate, fullest * TRANSACTION_BYTES, slot_in(last['head_block_time']) - slot_in(first['head_block_time']) - len(heights)
