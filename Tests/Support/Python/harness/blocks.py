# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Blocks without a chain, and a client that commits them to a group without nodeos."""
import hashlib
import http.client
import json
import struct
import time
from typing import Any

from .antelope import name, sized
from .peer import Peer
from .waiting import NO_ANSWER, until

FIRST_ID = struct.pack('>I', 1) + bytes(28)


class Block:
    """A packed signed_block without transactions (Leap, block_header.hpp and block.hpp)."""

    def __init__(self, previous: bytes, slot: int, size: int = 0) -> None:
        number = struct.unpack('>I', previous[:4])[0] + 1
        header = struct.pack('<I', slot) + name('eosio') + bytes(2) + previous + bytes(64 + 4 + 2)
        self.id = struct.pack('>I', number) + hashlib.sha256(header).digest()[4:]
        # An extension of the block pads it: count 1, type, length, data.
        padding = max(size - len(header) - 68, 0)
        extensions = b'\1' + struct.pack('<H', 9) + sized(bytes(padding)) if padding else b'\0'
        self.data = header + bytes(66) + b'\0' + extensions


class Submitter:
    """Hands blocks in over connections that it keeps."""

    def __init__(self, timeout: float) -> None:
        self.timeout = timeout
        self.connections: dict[Peer, http.client.HTTPConnection] = {}

    def post(self, peer: Peer, block: Block) -> tuple[int, Any]:
        if peer not in self.connections:
            self.connections[peer] = peer.machine.connect(peer.api, self.timeout)
        connection = self.connections[peer]
        try:
            connection.request('POST', '/v1/prodha/commit_block', block.data, {'content-type': 'application/octet-stream'})
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        except NO_ANSWER:
            self.connections.pop(peer).close()
            raise


class Client:
    """Commits a chain of blocks, one after the other, at whichever peer leads."""

    def __init__(self, peers: list[Peer], size: int = 0, timeout: float = 0.25) -> None:
        self.peers, self.target, self.size = peers, peers[0], size
        self.head, self.slot = FIRST_ID, 1_000_000
        self.submitter = Submitter(timeout)

    def try_once(self) -> bool:
        """Hands the next block in once. True when it is committed."""
        block = Block(self.head, self.slot, self.size)
        try:
            status, answer = self.submitter.post(self.target, block)
        except NO_ANSWER:
            self.turn_to_next_peer()
            return False
        if status == 200:
            assert answer['block_id'] == block.id.hex(), answer
            self.head, self.slot = block.id, self.slot + 1
            return True
        leader = next((peer for peer in self.peers if peer.id == answer['error']['details'].get('leader_id')), self.target)
        if leader is not self.target:
            self.target = leader
            return False
        if answer['error']['name'] == 'not_leader':
            self.turn_to_next_peer()
        time.sleep(0.001)
        return False

    def turn_to_next_peer(self) -> None:
        self.target = self.peers[(self.peers.index(self.target) + 1) % len(self.peers)]

    def commit(self) -> None:
        until('a block is committed', self.try_once, within=15, every=0)
