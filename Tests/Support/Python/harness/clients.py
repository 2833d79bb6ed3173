# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Clients that send transactions to prodha's API or its queue, and remember what they were told."""
import collections
import os
import random
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import antelope
from .broker import Broker
from .nodeos import Nodeos
from .peer import Peer
from .results import require
from .waiting import NO_ANSWER, eventually

# Among other producers and before Savanna, an answer waits for several turns.
ANSWER_SECONDS = 90


@dataclass(frozen=True)
class Confirmation:
    transaction: str
    block_id: str
    # When the transaction was sent.
    sent: float


class Clients:
    """Unless it is given, each transaction is sent once. It has `size` bytes of data, and its reference block is from `api_node`."""

    def __init__(self, title: str, api_node: Nodeos, size: int) -> None:
        self.title, self.api_node, self.size = title, api_node, size
        self.confirmations: list[Confirmation] = []
        # When each transaction without an answer was sent.
        self.waiting: dict[str, float] = {}
        # When each transaction that was not confirmed was sent, and the error.
        self.failures: list[tuple[float, str]] = []

    def submit(self, transaction: str, body: bytes) -> None:
        raise NotImplementedError

    def start(self, every: float) -> None:
        # No client waits for another one. A thread ends with its answer, its peer or its time-out.
        self.api_node.machine.workspace.repeat(lambda: threading.Thread(target=self.send, daemon=True).start(), every)

    def send(self, given: tuple[str, bytes] | None = None) -> None:
        transaction = ''
        try:
            # The account accepts an action that it does not know.
            transaction, body = given or self.api_node.transaction(('fill', os.urandom(self.size)))
            self.waiting[transaction] = time.time()
            self.submit(transaction, body)
        except NO_ANSWER as error:
            self.note(transaction, {'error': {'name': type(error).__name__}})

    def note(self, transaction: str, answer: Any) -> None:
        # A reply of the queue can come twice.
        if (sent := self.waiting.get(transaction)) is None:
            return
        if 'block_id' in answer:
            self.confirmations.append(Confirmation(transaction, answer['block_id'], sent))
        else:
            self.failures.append((sent, f'{answer.get("code", "")} {answer.get("error", {}).get("name", "")} {answer.get("message", "")[:60]}'))
        del self.waiting[transaction]

    @property
    def errors(self) -> dict[str, int]:
        return dict(collections.Counter(error for _, error in self.failures))

    def wait_for_confirmation(self, sent_after: float, within: float) -> None:
        eventually(f'a new transaction of {self.title} is confirmed', lambda: (
            any(confirmation.sent > sent_after for confirmation in self.confirmations), self.errors), within)

    def require_all_confirmed(self, start: float, end: float, within: float) -> None:
        """Of the transactions that were sent in that time."""
        eventually(f'{self.title} have all their answers', lambda: (
            not any(start < sent < end for sent in list(self.waiting.values())), len(self.waiting)), within)
        failed = [(round(sent - start, 1), error) for sent, error in self.failures if start < sent < end]
        require(f'no transaction of {self.title} has failed', not failed, failed)


class HTTPClients(Clients):
    """Each transaction goes to one of `peers()`."""

    def __init__(self, title: str, api_node: Nodeos, size: int, peers: Callable[[], list[Peer]]) -> None:
        super().__init__(title, api_node, size)
        self.peers = peers

    def submit(self, transaction: str, body: bytes) -> None:
        if not (peers := self.peers()):
            raise ConnectionRefusedError
        path = f'/v1/chain/send_transaction?timeout_ms={1000 * ANSWER_SECONDS}'
        self.note(transaction, random.choice(peers).request(path, body, ANSWER_SECONDS + 5)[1])


class QueueClients(Clients):
    def __init__(self, api_node: Nodeos, size: int, broker: Broker) -> None:
        super().__init__("the queue's clients", api_node, size)
        self.broker = broker

    def start(self, every: float) -> None:
        super().start(every)
        self.api_node.machine.workspace.repeat(self.read_replies, 1)

    def submit(self, transaction: str, body: bytes) -> None:
        self.broker.publish(antelope.queue_message(body), transaction)

    def read_replies(self) -> None:
        for transaction, reply in self.broker.take_replies():
            self.note(transaction, reply)
