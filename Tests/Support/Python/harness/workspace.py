# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The programs, the folder and the ports of one run."""
import argparse
import contextlib
import functools
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from pathlib import Path

from .results import Failure, Unavailable, say
from .waiting import NO_ANSWER

Address = tuple[str, int]
PROJECT = Path(__file__).resolve().parents[4]
PRODHA = Path(os.environ.get('PRODHA', PROJECT / '.build/debug/prodha')).absolute()
LOOPBACK = '127.0.0.1'
# By default a peer has its API and its signature gate this far above its Raft port.
API_OFFSET, SIGNER_OFFSET = 1000, 2000
# Below the ports of outgoing connections, one of which could else take the port of a program that restarts.
PORTS = range(26000, 27000)


def program(text: str) -> Path:
    """The type of an option that names a program."""
    if not (found := shutil.which(text)):
        raise argparse.ArgumentTypeError(f'{text} is not a program')
    return Path(found).absolute()


@functools.cache
def find_nodeos() -> Path:
    if given := os.environ.get('PRODHA_NODEOS'):
        return Path(shutil.which(given) or given).absolute()
    done = subprocess.run([PROJECT / 'Tests/System/Nodeos/get-nodeos'], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise Unavailable('needs a nodeos; set PRODHA_NODEOS')
    return Path(done.stdout.strip())


def written(address: Address) -> str:
    return f'{address[0]}:{address[1]}'


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(('', port))
        except OSError:
            return False
    return True


class Workspace(contextlib.ExitStack):
    """Leaving it removes the processes, machines and networks that were made in it, also after SIGTERM or SIGHUP.

    Its folder is a new one in `parent`, by default TMPDIR. With `keep` or PRODHA_KEEP=1, the folder stays.
    """

    def __init__(self, prodha: Path = PRODHA, nodeos: Path | None = None, keep: bool = False, parent: str | None = None) -> None:
        super().__init__()
        self.prodha, self.given_nodeos = prodha, nodeos
        self.folder = Path(tempfile.mkdtemp(prefix='prodha-', dir=parent))
        # What a machine with a /tmp of its own must still find. A test adds its further programs before it makes machines.
        self.needed_paths = [self.folder, PROJECT, PRODHA, prodha, nodeos or Path(os.environ.get('PRODHA_NODEOS', PROJECT))]
        # Runs side by side should not try the same ports.
        self.ports = iter(PORTS[random.randrange(len(PORTS) * 9 // 10):])
        if keep or os.environ.get('PRODHA_KEEP') == '1':
            say(f'the files stay in {self.folder}')
        else:
            self.callback(shutil.rmtree, self.folder, ignore_errors=True)
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda received, _: sys.exit(128 + received))

    @property
    def nodeos(self) -> Path:
        return self.given_nodeos or find_nodeos()

    def take_port(self) -> int:
        for port in self.ports:
            if all(is_free(port + offset) for offset in (0, API_OFFSET, SIGNER_OFFSET)):
                return port
        raise Failure(f'too few ports from {PORTS[0]} to {PORTS[-1]} are free')

    def repeat(self, step: Callable[[], None], every: float) -> None:
        """Calls `step` in the background until the workspace ends. A call that gets no answer is skipped."""
        done = threading.Event()

        def run() -> None:
            while not done.wait(every):
                with contextlib.suppress(*NO_ANSWER):
                    step()
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self.callback(thread.join)
        self.callback(done.set)
