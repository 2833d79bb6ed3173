# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Distance on loopback: relays that delay what passes through them."""
import contextlib
import queue
import socket
import threading
import time
from collections.abc import Callable, Iterator

from harness.workspace import Address

READ_BYTES = 1 << 18
# Reads that may be under way in one direction of a link, before the sender has to wait.
READS_UNDER_WAY = 4096


def in_background(work: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()


def shut(link: socket.socket) -> None:
    """Unlike `close`, this also wakes a thread that waits for the socket."""
    with contextlib.suppress(OSError):
        link.shutdown(socket.SHUT_RDWR)


class Relays:
    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.cleanup = cleanup
        self.lateness: dict[str, float] = {}

    def route(self, sender: str, target: Address, delay: float) -> Address:
        """The address at which `sender` reaches `target`, with `delay` seconds in each direction."""
        server = self.cleanup.enter_context(socket.create_server((target[0], 0)))
        self.cleanup.callback(shut, server)
        in_background(self.accept, server, sender, target, delay)
        return server.getsockname()

    @contextlib.contextmanager
    def late(self, sender: str, seconds: float) -> Iterator[None]:
        """What `sender` sends meanwhile on its routes takes so much longer."""
        self.lateness[sender] = seconds
        try:
            yield
        finally:
            del self.lateness[sender]

    def accept(self, server: socket.socket, sender: str, target: Address, delay: float) -> None:
        while True:
            try:
                near, _ = server.accept()
            except OSError:
                return
            try:
                far = socket.create_connection(target)
            except OSError:
                near.close()
                continue
            relay(near, far, lambda: delay + self.lateness.get(sender, 0))
            relay(far, near, lambda: delay)


def relay(source: socket.socket, sink: socket.socket, delay: Callable[[], float]) -> None:
    """One direction of a link. The sockets close when the threads of both directions have ended."""
    under_way: queue.Queue[tuple[float, bytes]] = queue.Queue(READS_UNDER_WAY)

    def read() -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(READ_BYTES):
                under_way.put((time.monotonic() + delay(), data))
        under_way.put((0, b''))

    def write() -> None:
        for due, data in iter(under_way.get, (0, b'')):
            time.sleep(max(0, due - time.monotonic()))
            try:
                sink.sendall(data)
            except OSError:
                shut(source)
        shut(sink)

    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    in_background(read)
    in_background(write)
