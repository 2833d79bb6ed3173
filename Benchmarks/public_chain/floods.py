# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The kinds of input that cost a server most, and one thread that sends them as fast as it can."""
import contextlib
import enum
import itertools
import json
import os
import selectors
import socket
import ssl
import struct
import time
import zlib
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from harness import p2p
from harness.antelope import name, sized
from harness.slots import slot_at
from harness.workspace import Address

BLOCK = 7
# Small messages are sent in batches, so that the sender is not the limit.
BATCH = 2000
BATCH_BYTES = 1 << 18


class Port(enum.Enum):
    API = 'API'
    PEERS = "peers' port"
    SIGNER = 'signing port'
    P2P = 'p2p'


class Manner(enum.Enum):
    # Sends the message again and again on each link.
    REPEAT = enum.auto()
    # Sends it once, and opens a new link at the first byte of the response.
    ONCE = enum.auto()
    # Opens a new link as soon as one is established.
    CHURN = enum.auto()


@dataclass(frozen=True)
class Flood:
    name: str
    port: Port
    manner: Manner
    # To each target.
    links: int
    # Takes an answer of get_info.
    message: Callable[[Any], bytes]


def request(path: str, body: object = None) -> bytes:
    text = b'' if body is None else json.dumps(body).encode()
    return f'POST {path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: {len(text)}\r\n\r\n'.encode() + text


def combining_marks(_: object) -> bytes:
    """Requests with text whose Unicode normalization takes quadratic time."""
    text = 'a' + 4000 * '\u0301' + 4000 * '\u0316'
    return request('/').replace(b'127.0.0.1', text.encode()) + request('/v1/chain/send_transaction', {text: 1})


def counted(count: int, element: bytes) -> bytes:
    """A list of equal elements."""
    return sized(bytes(count))[:-count] + count * element


def transaction(extensions: int, compression: str, signature: str = 'none') -> bytes:
    """Without a valid signature. Each empty extension has three bytes, and must be read by itself."""
    packed = struct.pack('<I', int(time.time()) + 600) + os.urandom(6) + bytes(5) + counted(extensions, bytes(3))
    return request('/v1/chain/send_transaction', {
        'signatures': [signature], 'compression': compression, 'packed_context_free_data': '',
        'packed_trx': (zlib.compress(packed, 9) if compression == 'zlib' else packed).hex()})


def client_hello(_: Any) -> bytes:
    """It costs the sender nothing to repeat, and the server a key exchange and a signature."""
    outgoing = ssl.MemoryBIO()
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname='localhost')
    with contextlib.suppress(ssl.SSLWantReadError):
        client.do_handshake()
    return outgoing.read()


def forged_block(info: Any, extensions: bytes = b'\0') -> bytes:
    """It follows the head, and has a signature of zeros and an id of its own."""
    header = b''.join([
        struct.pack('<I', slot_at(time.time())), name('eosio'), bytes(2), bytes.fromhex(info['head_block_id']), bytes(32),
        os.urandom(32), bytes(4 + 1), extensions])
    return p2p.frame(BLOCK, header + p2p.EMPTY_SIGNATURE + bytes(2))


def nothing(_: Any) -> bytes:
    return b''


FLOODS = [
    Flood('inflating-transactions', Port.API, Manner.REPEAT, 100, lambda _: transaction(349_000, 'zlib')),
    Flood('large-transactions', Port.API, Manner.REPEAT, 30, lambda _: transaction(340_000, 'none')),
    Flood('small-transactions', Port.API, Manner.REPEAT, 100, lambda _: b''.join(transaction(1, 'none') for _ in range(BATCH))),
    Flood('long-signatures', Port.API, Manner.REPEAT, 20,
          lambda _: b''.join(transaction(1, 'none', 'SIG_K1_' + digits * 'z') for digits in 10 * (1300, 5000, 12_500, 23_000))),
    Flood('many-values', Port.API, Manner.REPEAT, 20,
          lambda _: b''.join(request('/v1/chain/send_transaction', {'unused': count * [{}]}) for count in (240, 19_000, 490_000))),
    Flood('status-requests', Port.API, Manner.REPEAT, 100, lambda _: BATCH * request('/v1/prodha/status?group=true')),
    Flood('chain-reads', Port.API, Manner.REPEAT, 100, lambda _: BATCH * request('/v1/chain/get_abi', {'account_name': 'eosio'})),
    Flood('combining-marks', Port.API, Manner.REPEAT, 20, combining_marks),
    Flood('api-connections', Port.API, Manner.CHURN, 30, nothing),
    Flood('peers-handshakes', Port.PEERS, Manner.ONCE, 100, client_hello),
    Flood('peers-connections', Port.PEERS, Manner.CHURN, 30, nothing),
    Flood('signing-requests', Port.SIGNER, Manner.ONCE, 100, lambda _: request('/v1/wallet/sign_digest/wrong', [])),
    Flood('signing-pipelines', Port.SIGNER, Manner.ONCE, 100, lambda _: BATCH * request('/')),
    Flood('signing-connections', Port.SIGNER, Manner.CHURN, 30, nothing),
    Flood('large-headers', Port.P2P, Manner.REPEAT, 25,
          lambda info: forged_block(info, counted(1_000_000, bytes(2) + sized(bytes(5))))),
    Flood('forged-blocks', Port.P2P, Manner.REPEAT, 25, lambda info: b''.join(forged_block(info) for _ in range(10 * BATCH))),
    Flood('tiny-messages', Port.P2P, Manner.REPEAT, 25, lambda _: BATCH * p2p.frame(p2p.TIME, struct.pack('<4q', 0, 0, 1, 0))),
    Flood('p2p-connections', Port.P2P, Manner.CHURN, 30, nothing),
]


@dataclass
class Link:
    flood: Flood
    target: Address
    unsent: memoryview


class Sender:
    """Keeps the links of some floods busy, and replaces those that are closed."""

    def __init__(self, targets: dict[Flood, list[Address]], info: Any) -> None:
        self.targets = targets
        self.info = info
        self.messages = {flood.name: memoryview(flood.message(info)) for flood in targets}
        self.selector = selectors.DefaultSelector()
        # Many addresses, because nodeos and the gate limit the links from each.
        self.sources = itertools.cycle(f'127.0.1.{number}' for number in range(1, 251))
        self.sent_bytes = 0
        self.connections = 0

    def run(self, seconds: float) -> None:
        try:
            # In turns, so that each flood gets some of the places of a port.
            for number in range(max(flood.links for flood in self.targets)):
                for flood, targets in self.targets.items():
                    for target in targets if number < flood.links else []:
                        self.connect(flood, target)
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                for key, events in self.selector.select(0.1):
                    if not self.serve(key, events):
                        self.close(key)
                        self.connect(key.data.flood, key.data.target)
        finally:
            for key in list(self.selector.get_map().values()):
                self.close(key)
            self.selector.close()

    def connect(self, flood: Flood, target: Address) -> None:
        link, source = socket.socket(), next(self.sources)
        link.setblocking(False)
        # A reset leaves no port waiting.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
        # What waits to be sent would be on another machine. Here it would use up the kernel's memory for all sockets.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, BATCH_BYTES // 2)
        link.bind((source, 0))
        link.connect_ex(target)
        opening = p2p.handshake(self.info, f'{source}:9876') if flood.port is Port.P2P else self.messages[flood.name]
        self.selector.register(link, selectors.EVENT_READ | selectors.EVENT_WRITE, Link(flood, target, memoryview(opening)))
        self.connections += 1

    def close(self, key: selectors.SelectorKey) -> None:
        self.selector.unregister(key.fileobj)
        assert isinstance(key.fileobj, socket.socket)
        key.fileobj.close()

    def serve(self, key: selectors.SelectorKey, events: int) -> bool:
        """Whether the link continues."""
        link, manner = key.data, key.data.flood.manner
        if manner is Manner.CHURN:
            return False
        try:
            if events & selectors.EVENT_READ and (not os.read(key.fd, BATCH_BYTES) or manner is Manner.ONCE):
                return False
            if events & selectors.EVENT_WRITE:
                count = os.write(key.fd, link.unsent[:BATCH_BYTES])
                self.sent_bytes += count
                link.unsent = link.unsent[count:]
        except BlockingIOError:
            return True
        except OSError:
            return False
        if not link.unsent and manner is Manner.REPEAT:
            link.unsent = self.messages[link.flood.name]
        elif not link.unsent:
            self.selector.modify(key.fileobj, selectors.EVENT_READ, link)
        return True
