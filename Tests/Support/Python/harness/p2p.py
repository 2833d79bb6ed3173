# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""p2p peers without a chain of their own, which keep a link open and discard what arrives."""
import contextlib
import os
import selectors
import socket
import struct
import threading
import time
from collections.abc import Iterator
from typing import Any

from .antelope import base58_decode, sign, sized
from .keys import SigningKey, sha256
from .workspace import Address

HANDSHAKE, TIME, TRANSACTION = 0, 3, 8
NETWORK_VERSION = 1212
# nodeos closes a link that is silent for 20 s.
HEARTBEAT_SECONDS = 4
EMPTY_KEY, EMPTY_TOKEN, EMPTY_SIGNATURE = bytes(34), bytes(32), bytes(66)


def frame(kind: int, message: bytes) -> bytes:
    return struct.pack('<IB', len(message) + 1, kind) + message


def handshake(info: Any, address: str, key: SigningKey | None = None, has_blocks: bool = True, version: int = NETWORK_VERSION) -> bytes:
    """`info` is an answer of get_info. With `has_blocks` it claims those blocks, so that nobody has to catch up."""
    node_id, now = os.urandom(32), struct.pack('<q', time.time_ns())
    identity, proof = EMPTY_KEY, EMPTY_TOKEN + EMPTY_SIGNATURE
    if key:
        signature = base58_decode(sign(sha256(now), key.secret).removeprefix('SIG_K1_'))[:65]
        identity, proof = b'\0' + key.public, sha256(now) + b'\0' + signature
    blocks = b''.join(
        struct.pack('<I', info[f'{block}_block_num']) + bytes.fromhex(info[f'{block}_block_id']) if has_blocks else bytes(36)
        for block in ('last_irreversible', 'head'))
    return frame(HANDSHAKE, b''.join([
        struct.pack('<H', version), bytes.fromhex(info['chain_id']), node_id, identity, now, proof,
        sized(f'{address} - {node_id.hex()[:7]}'.encode()), blocks, sized(b'linux'), sized(b'test'), struct.pack('<h', 1)]))


class UnlistedNode:
    def __init__(self, target: Address, info: Any, number: int = 0, only_transactions: bool = False,
                 version: int = NETWORK_VERSION) -> None:
        # Each has an address of its own, because nodeos and the gate limit the links from one address.
        host = f'127.0.{1 + number // 250}.{1 + number % 250}'
        self.link = socket.create_connection(target, timeout=30, source_address=(host, 0))
        self.sending = threading.Lock()
        self.last_heard = 0.0
        self.is_open = True
        self.send(handshake(info, f'{host}:9876' + (':trx' if only_transactions else ''), version=version))

    def send(self, data: bytes) -> None:
        with self.sending:
            self.link.sendall(data)

    def read(self) -> None:
        try:
            data = self.link.recv(1 << 18)
        except OSError:
            data = b''
        self.is_open, self.last_heard = bool(data), time.time()
        self.received(data)

    def received(self, data: bytes) -> None:
        """For a subclass that wants what arrives."""

    def is_linked(self) -> bool:
        return self.is_open and time.time() - self.last_heard < 2 * HEARTBEAT_SECONDS


@contextlib.contextmanager
def kept_alive(peers: list[UnlistedNode]) -> Iterator[None]:
    """Serves the peers' links, and closes them afterwards."""
    done = threading.Event()
    thread = threading.Thread(target=serve, args=(peers, done), daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        for peer in peers:
            peer.link.close()


def serve(peers: list[UnlistedNode], done: threading.Event) -> None:
    with selectors.DefaultSelector() as selector:
        for peer in peers:
            selector.register(peer.link, selectors.EVENT_READ, peer)
        next_heartbeat = time.monotonic()
        while not done.is_set():
            for key, _ in selector.select(0.2):
                key.data.read()
                if not key.data.is_open:
                    selector.unregister(key.fileobj)
            if time.monotonic() >= next_heartbeat:
                next_heartbeat = time.monotonic() + HEARTBEAT_SECONDS
                for peer in peers:
                    with contextlib.suppress(OSError):
                        peer.send(frame(TIME, struct.pack('<4q', 0, 0, time.time_ns(), 0)))
