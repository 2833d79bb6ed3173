# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The programs, the folder, the ports and the processes of one chain."""
import argparse
import contextlib
import os
import shutil
import signal
import socket
import subprocess
from dataclasses import dataclass
from pathlib import Path

Address = tuple[str, int]
LOOPBACK = '127.0.0.1'
# By default a peer has its API and its signature gate this far above its Raft port.
API_OFFSET, SIGNER_OFFSET = 1000, 2000
# Below the ports of outgoing connections, one of which could else take the port of a program that restarts.
PORTS = range(20000, 21000)
STOP_SECONDS = 60


@dataclass(frozen=True)
class Programs:
    prodha: Path
    nodeos: Path
    contracts: Path
    has_savanna: bool


def program(text: str) -> Path:
    if not (found := shutil.which(text)):
        raise argparse.ArgumentTypeError(f'{text} is not a program')
    return Path(found).absolute()


def with_niceness(niceness: int) -> list[str]:
    """The beginning of a command. Without the privilege, `nice` warns and runs the program all the same."""
    return ['nice', '-n', str(niceness - os.getpriority(os.PRIO_PROCESS, 0))]


def written(address: Address) -> str:
    return f'{address[0]}:{address[1]}'


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind((LOOPBACK, port))
        except OSError:
            return False
    return True


def stop(process: subprocess.Popen[bytes]) -> None:
    process.send_signal(signal.SIGTERM)
    try:
        process.wait(STOP_SECONDS)
    except subprocess.TimeoutExpired:
        raise RuntimeError(f'{process.args!r} still runs {STOP_SECONDS} s after SIGTERM') from None


class Workspace(contextlib.ExitStack):
    """Leaving it kills every process that it has started."""

    def __init__(self, programs: Programs, folder: Path) -> None:
        super().__init__()
        self.programs = programs
        self.folder = folder
        self.ports = iter(PORTS)

    def take_port(self) -> int:
        for port in self.ports:
            if all(is_free(port + offset) for offset in (0, API_OFFSET, SIGNER_OFFSET)):
                return port
        raise RuntimeError(f'no port from {PORTS[0]} to {PORTS[-1]} is free')

    def launch(self, command: list[str | Path], log: Path) -> subprocess.Popen[bytes]:
        with log.open('ab') as output:
            process = subprocess.Popen(command, cwd=log.parent, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.callback(process.wait)
        self.callback(process.kill)
        return process
