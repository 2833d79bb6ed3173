# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Collects the finalizers' votes that a node has verified and passes on."""
from collections import defaultdict
from typing import Any

from harness.p2p import UnlistedNode
from harness.workspace import Address

VOTE = 9
# nodeos sends votes only to peers that know Savanna.
SAVANNA_NETWORK_VERSION = 1214


class VoteListener(UnlistedNode):
    def __init__(self, target: Address, info: Any) -> None:
        super().__init__(target, info, number=1, version=SAVANNA_NETWORK_VERSION)
        self.unread = b''
        # The keys, by the block's id.
        self.strong_votes: defaultdict[str, set[bytes]] = defaultdict(set)

    def received(self, data: bytes) -> None:
        self.unread += data
        while len(self.unread) >= (end := 4 + int.from_bytes(self.unread[:4], 'little')):
            message, self.unread = self.unread[4:end], self.unread[end:]
            # After the kind: the block's id, whether the vote is strong, and the key with its length.
            if message[0] == VOTE and message[33]:
                self.strong_votes[message[1:33].hex()].add(message[35:131])
