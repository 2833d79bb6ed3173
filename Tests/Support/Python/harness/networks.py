# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Network namespaces, and what joins them. None has a route to this computer or beyond."""
import contextlib
import ctypes
import fcntl
import heapq
import itertools
import multiprocessing
import os
import random
import selectors
import shutil
import struct
import subprocess
import time
from collections.abc import Iterator

from .results import Failure, Unavailable, require
from .workspace import Workspace

LIBC = ctypes.CDLL(None, use_errno=True)


def ip(*words: str, given: str = '') -> None:
    done = subprocess.run(['ip', *words], input=given, capture_output=True, text=True, check=False)
    require(f'ip {" ".join(words)}', done.returncode == 0, done.stderr.strip())


def add_namespace(workspace: Workspace, name: str) -> str:
    """Returns its whole name, which is also a valid host name."""
    space = f'{workspace.folder.name}-{name}'.replace('_', '-')
    ip('netns', 'add', space)
    workspace.callback(ip, 'netns', 'del', space)
    return space


@contextlib.contextmanager
def entered(space: str) -> Iterator[None]:
    """The sockets that this thread opens meanwhile belong to the namespace, and stay there."""
    def enter(descriptor: int) -> None:
        if LIBC.setns(descriptor, 0):
            raise Failure('setns', os.strerror(ctypes.get_errno()))
    with open('/proc/thread-self/ns/net') as here, open(f'/run/netns/{space}') as there:
        enter(there.fileno())
        try:
            yield
        finally:
            enter(here.fileno())


def require_root() -> None:
    if os.geteuid() != 0 or not shutil.which('ip') or not shutil.which('nft'):
        raise Unavailable('needs root, iproute2 and nftables')


class Switch:
    """All machines beside each other."""

    def __init__(self, workspace: Workspace) -> None:
        require_root()
        # The port and the site of each namespace.
        self.ports: dict[str, str] = {}
        self.sites: dict[str, str] = {}
        try:
            self.space = add_namespace(workspace, 'switch')
            ip('-n', self.space, 'link', 'add', 'switch', 'up', 'type', 'bridge')
        except Failure as failure:
            raise Unavailable(f'this computer makes no networks: {failure}') from None

    def connect(self, space: str, site: str) -> None:
        port = self.ports[space] = f'port{len(self.ports)}'
        self.sites[space] = site
        ip('-n', self.space, 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', space)
        ip('-n', self.space, 'link', 'set', port, 'master', 'switch', 'up')

    def set_link(self, space: str, is_up: bool) -> None:
        ip('-n', self.space, 'link', 'set', self.ports[space], 'up' if is_up else 'down')

    def lose(self, site: str) -> None:
        """A network partition: the site's machines reach only each other."""
        ip('-n', self.space, 'link', 'add', site, 'up', 'type', 'bridge')
        self.move(site, bridge=site)

    def restore(self, site: str) -> None:
        self.move(site, bridge='switch')
        ip('-n', self.space, 'link', 'del', site)

    def move(self, site: str, bridge: str) -> None:
        """One process moves all ports, so that the machines are separated too briefly for an election."""
        ports = [port for space, port in self.ports.items() if self.sites[space] == site]
        ip('-n', self.space, '-batch', '-', given=''.join(f'link set {port} master {bridge}\n' for port in ports))


class Sites:
    """Machines in several sites. A frame between two sites takes `one_way` seconds, and disappears if one of them is lost."""
    TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454ca, 0x1002

    def __init__(self, workspace: Workspace, one_way: float) -> None:
        require_root()
        if not os.path.exists('/dev/net/tun'):
            raise Unavailable('needs /dev/net/tun')
        self.workspace, self.one_way = workspace, one_way
        # The site of each port, which is a file descriptor.
        self.sites: dict[int, str] = {}
        # Shared with the process that carries the frames.
        self.is_lost: dict[str, ctypes.c_bool] = {}
        # The share of the frames between two sites that disappear, in each direction.
        self.loss = multiprocessing.RawValue(ctypes.c_double)

    def connect(self, space: str, site: str) -> None:
        # The card belongs to the namespace in which it is made; its other end can be used from anywhere.
        with entered(space):
            port = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
            self.workspace.callback(os.close, port)
            fcntl.ioctl(port, self.TUNSETIFF, struct.pack('16sH', b'eth0', self.TAP_WITHOUT_HEADER))
        self.sites[port] = site
        self.is_lost[site] = multiprocessing.RawValue(ctypes.c_bool)

    def start(self) -> None:
        """Call it when all machines are connected."""
        process = multiprocessing.get_context('fork').Process(target=self.carry, daemon=True)
        process.start()
        self.workspace.callback(process.kill)

    def carry(self) -> None:
        port_of_card: dict[bytes, int] = {}
        waiting: list[tuple[float, int, int, int, bytes]] = []
        order, selector, chance = itertools.count(), selectors.DefaultSelector(), random.Random(1)
        for port in self.sites:
            selector.register(port, selectors.EVENT_READ)
        while True:
            for key, _ in selector.select(max(waiting[0][0] - time.monotonic(), 0) if waiting else None):
                try:
                    frame = os.read(key.fd, 65536)
                except BlockingIOError:
                    continue
                source = port_of_card[frame[6:12]] = key.fd
                for port in [port_of_card[frame[:6]]] if frame[:6] in port_of_card else self.sites:
                    if port != source and self.is_open(port, source):
                        is_far = self.sites[port] != self.sites[source]
                        if is_far and chance.random() < self.loss.value:
                            continue
                        delay = self.one_way if is_far else 0
                        heapq.heappush(waiting, (time.monotonic() + delay, next(order), port, source, frame))
            while waiting and waiting[0][0] <= time.monotonic():
                _, _, port, source, frame = heapq.heappop(waiting)
                if self.is_open(port, source):
                    with contextlib.suppress(OSError):
                        os.write(port, frame)

    def is_open(self, port: int, other: int) -> bool:
        a, b = self.sites[port], self.sites[other]
        return a == b or not (self.is_lost[a].value or self.is_lost[b].value)

    def lose(self, site: str) -> None:
        self.is_lost[site].value = True

    def restore(self, site: str) -> None:
        self.is_lost[site].value = False
