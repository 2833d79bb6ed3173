# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A program that keeps running on a machine, with a log in the machine's folder."""
import os
import signal
import subprocess
from pathlib import Path

from .machine import Machine
from .results import Failure

STOP_SECONDS = 60


class Daemon:
    def __init__(self, machine: Machine, name: str) -> None:
        self.machine = machine
        self.title = f'{name} on {machine.name}'
        self.log_file = machine.folder / f'{name}.log'
        self.process: subprocess.Popen[str] | None = None
        self.niceness: int | None = None
        self.is_frozen = False
        machine.workspace.callback(self.kill)

    def launch(self, *words: str | Path, **variables: str) -> None:
        if self.is_running:
            raise Failure(f'{self.title} is running already')
        if self.niceness is not None:
            # Without the privilege, `nice` warns and runs the program all the same.
            words = ('nice', '-n', str(self.niceness - os.getpriority(os.PRIO_PROCESS, 0)), *words)
        with self.log_file.open('a') as log:
            self.process = self.machine.spawn(*words, variables=variables, stdout=log)
        self.is_frozen = False

    @property
    def pid(self) -> int:
        assert self.process, f'{self.title} was never started'
        return self.process.pid

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def log(self) -> str:
        return self.log_file.read_text(errors='replace') if self.log_file.exists() else ''

    def require_running(self) -> None:
        if not self.is_running:
            raise Failure(f'{self.title} has exited with {self.process and self.process.returncode}', self.log()[-1500:])

    def send(self, number: signal.Signals) -> None:
        self.require_running()
        os.kill(self.pid, number)

    def freeze(self) -> None:
        self.send(signal.SIGSTOP)
        self.is_frozen = True

    def thaw(self) -> None:
        self.send(signal.SIGCONT)
        self.is_frozen = False

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            try:
                self.process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                raise Failure(f'{self.title} still runs {STOP_SECONDS} s after SIGTERM') from None

    def kill(self) -> None:
        """Where it leads a process group, its children end with it."""
        if self.process and self.is_running:
            (os.killpg if os.getpgid(self.pid) == self.pid else os.kill)(self.pid, signal.SIGKILL)
            self.process.wait()
