# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Token transfers at a steady rate, sent over p2p."""
import contextlib
import itertools
import os
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness import antelope
from harness.antelope import sized
from harness.keys import sha256
from harness.nodeos import Nodeos
from harness.p2p import TRANSACTION, UnlistedNode, frame, kept_alive

from .genesis import transfer

EXPIRY_SECONDS = 30
BATCH_SECONDS = 0.02


def is_canonical(number: int) -> bool:
    """nodeos takes a signature only if both halves need exactly 32 bytes as signed numbers."""
    return 0 < number >> 248 < 128


class Transfers:
    """All signatures share one nonce, so that signing takes no CPU from the chain. That reveals the key, which is public."""

    def __init__(self, info: Any, padding: int) -> None:
        self.chain_id = bytes.fromhex(info['chain_id'])
        self.reference_block = bytes.fromhex(info['last_irreversible_block_id'])
        self.context_free_data = b'\1' + sized(os.urandom(padding)) if padding else b''
        self.context_free_digest = sha256(self.context_free_data) if padding else bytes(32)
        nonce = next(k for k in itertools.count(2**200) if is_canonical(antelope.multiply(k)[0]))
        self.r, self.y = antelope.multiply(nonce)
        self.inverse_nonce = pow(nonce, -1, antelope.N)

    def next_message(self) -> bytes:
        while True:
            action = transfer('payer', 'payee', 1, memo=os.urandom(6).hex().encode())
            packed = antelope.pack_transaction(self.reference_block, int(time.time()) + EXPIRY_SECONDS, [action])
            digest = int.from_bytes(sha256(self.chain_id + packed + self.context_free_digest), 'big')
            s, parity = self.inverse_nonce * (digest + self.r * antelope.SECRET) % antelope.N, self.y % 2
            if s > antelope.N // 2:
                s, parity = antelope.N - s, 1 - parity
            if is_canonical(s):
                signatures = bytes([1, 0, 31 + parity]) + self.r.to_bytes(32, 'big') + s.to_bytes(32, 'big')
                return frame(TRANSACTION, signatures + b'\0' + sized(self.context_free_data) + sized(packed))


@contextlib.contextmanager
def traffic(node: Nodeos, rate: int, padding: int = 0) -> Iterator[None]:
    """`rate` transfers a second, each with `padding` more bytes. Raises afterwards if the link broke."""
    info = node.info()
    transfers, peer, done = Transfers(info, padding), UnlistedNode(node.p2p, info, only_transactions=True), threading.Event()

    def send() -> None:
        start, sent = time.monotonic(), 0
        while not done.wait(max(BATCH_SECONDS, 1 / rate)):
            due = int((time.monotonic() - start) * rate)
            # After a stall, at most a second's worth is made up for.
            peer.send(b''.join(transfers.next_message() for _ in range(min(due - sent, rate))))
            sent = due

    with kept_alive([peer]), ThreadPoolExecutor(1) as executor:
        sender = executor.submit(send)
        try:
            yield
        finally:
            done.set()
        sender.result()
