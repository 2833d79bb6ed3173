# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""HTTP clients in one thread. They share the cores with what they measure, so they do as little as possible."""
import contextlib
import select
import socket
import ssl
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from harness.machine import Machine
from harness.results import require
from harness.workspace import LOOPBACK

LONGEST_ANSWER_SECONDS = 60


@dataclass
class Target:
    """A port on a machine's loopback."""
    machine: Machine
    port: int
    tls: ssl.SSLContext | None = None
    token: str = ''

    def connect(self) -> socket.socket:
        with self.machine.entered():
            link = socket.create_connection((LOOPBACK, self.port))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.tls.wrap_socket(link, server_hostname=LOOPBACK) if self.tls else link

    def request(self, call: str, body: bytes) -> bytes:
        token = f'authorization: Bearer {self.token}\r\n' if self.token else ''
        return f'POST /v1/chain/{call} HTTP/1.1\r\nhost: {LOOPBACK}:{self.port}\r\n{token}content-length: {len(body)}\r\n\r\n'.encode() + body


@dataclass
class Load:
    """Each client keeps one connection, and sends its next request when it has an answer."""
    target: Target
    requests: Iterator[bytes]
    clients: int
    # Of the successful answers.
    latencies: list[float] = field(default_factory=list)
    refusals: int = 0
    first_refusal: bytes = b''
    seconds: float = 0

    @property
    def rate(self) -> float:
        return len(self.latencies) / self.seconds if self.seconds else 0


def content_length(head: bytes) -> int:
    return int(head.lower().partition(b'content-length:')[2].split(None, 1)[0])


def is_success(head: bytes) -> bool:
    return head[9:10] == b'2'


class Client:
    def __init__(self, load: Load, poll: select.epoll) -> None:
        self.load, self.poll, self.link = load, poll, load.target.connect()
        self.link.setblocking(False)
        poll.register(self.link, select.EPOLLIN)
        self.unsent, self.is_blocked = memoryview(b''), False
        self.sent_at = 0.0
        # The beginning of the answer, and how many of its bytes are missing. None until its head is whole.
        self.start = b''
        self.missing: int | None = None

    def ask(self) -> bool:
        """False if there are no more requests."""
        self.unsent, self.start, self.missing = memoryview(next(self.load.requests, b'')), b'', None
        self.sent_at = time.perf_counter()
        if not self.unsent:
            return False
        self.write()
        return True

    def write(self) -> None:
        try:
            while self.unsent:
                self.unsent = self.unsent[self.link.send(self.unsent):]
        except (BlockingIOError, ssl.SSLWantWriteError):
            pass
        except OSError:
            # The server has refused the request before its end. Reading shows that.
            self.unsent = memoryview(b'')
        if self.is_blocked != bool(self.unsent):
            self.is_blocked = not self.is_blocked
            self.poll.modify(self.link, select.EPOLLIN | select.EPOLLOUT * self.is_blocked)

    def read(self) -> bool:
        """Whether the answer is whole. Raises ConnectionError if the connection has ended."""
        try:
            data = self.link.recv(1 << 16)
        except (BlockingIOError, ssl.SSLWantReadError):
            return False
        if not data:
            raise ConnectionError
        if self.missing is None:
            self.start += data
            head, end, data = self.start.partition(b'\r\n\r\n')
            if not end:
                return False
            self.missing = content_length(head)
        self.missing -= len(data)
        return self.missing == 0

    def count(self, is_whole: bool) -> None:
        if is_whole and is_success(self.start):
            self.load.latencies.append(time.perf_counter() - self.sent_at)
        else:
            self.load.refusals += 1
            self.load.first_refusal = self.load.first_refusal or self.start[:500] or b'the connection was closed'


def run(loads: list[Load], seconds: float, meter: contextlib.AbstractContextManager[None] | None = None) -> None:
    """Sends for so long, and then waits for the open answers. A client whose connection ends does not come back.

    `meter` is entered when all clients have connected."""
    with select.epoll() as poll, contextlib.ExitStack() as stack:
        everybody = [Client(load, poll) for load in loads for _ in range(load.clients)]
        stack.enter_context(meter or contextlib.nullcontext())
        start = time.perf_counter()
        busy = {client.link.fileno(): client for client in everybody if client.ask()}
        while busy:
            events = poll.poll(LONGEST_ANSWER_SECONDS)
            require(f'an answer comes within {LONGEST_ANSWER_SECONDS} s', events)
            for number, event in events:
                if not (client := busy.get(number)):
                    poll.unregister(number)
                    continue
                if event & select.EPOLLOUT:
                    client.write()
                try:
                    if not (is_whole := client.read()):
                        continue
                except OSError:
                    is_whole = False
                client.count(is_whole)
                client.load.seconds = time.perf_counter() - start
                if not (is_whole and client.load.seconds < seconds and client.ask()):
                    del busy[number]
        for client in everybody:
            client.link.close()


def pipelined(target: Target, requests: list[bytes]) -> float:
    """Sends all requests over one connection without waiting for answers. Returns the rate of the answers."""
    with ThreadPoolExecutor() as thread, target.connect() as link, link.makefile('rb') as stream:
        link.settimeout(LONGEST_ANSWER_SECONDS)
        start, sent = time.perf_counter(), thread.submit(link.sendall, b''.join(requests))
        for _ in requests:
            head = b''
            while (line := stream.readline()).strip():
                head += line
            require('the request succeeds', is_success(head), head)
            stream.read(content_length(head))
        sent.result()
        return len(requests) / (time.perf_counter() - start)
