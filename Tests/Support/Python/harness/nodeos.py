# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A nodeos: its config.ini, its process and its API."""
import functools
import re
import shutil
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from . import antelope, slow_disk
from .daemon import Daemon
from .keys import FinalizerKey, SigningKey
from .machine import Machine
from .slots import slot_in, time_in
from .waiting import NO_ANSWER, until
from .workspace import LOOPBACK, PROJECT, Address, written

GENESIS = PROJECT / 'Sources/Tools/DemoAndBench/Local/Nodeos/genesis.json'
# Every config.ini begins with these lines. A test of `prodha setup` adds those of the file that it is about.
MINIMAL = '''plugin = eosio::chain_api_plugin
chain-state-db-size-mb = 256
chain-state-db-guard-size-mb = 32
'''
# For nodes that share a busy computer, and perhaps an address.
TOLERANT = '''max-clients = 0
p2p-max-nodes-per-host = 100
connection-cleanup-period = 2
max-transaction-time = 450
http-max-response-time-ms = 5000
'''
DEVELOPMENT_KEY = f'signature-provider = {antelope.PUBLIC}=KEY:{antelope.PRIVATE}\n'
# The producer of the genesis block.
EOSIO = 'producer-name = eosio\nenable-stale-production = true\n'
# nodeos answers when the snapshot's block is irreversible, which takes three minutes with 21 producers before Savanna.
SNAPSHOT_SECONDS = 400


def plugins(*names: str) -> str:
    return ''.join(f'plugin = eosio::{name}_plugin\n' for name in names)


@functools.cache
def is_spring(program: Path) -> bool:
    return b'--finalizers-dir' in subprocess.run([program, '--help'], capture_output=True, check=False).stdout


class Nodeos(Daemon):
    def __init__(self, machine: Machine, listen: Address | None = None) -> None:
        super().__init__(machine, 'nodeos')
        self.folder = machine.folder / 'nodeos'
        self.http = machine.port(8888)
        self.p2p = listen or ('0.0.0.0' if machine.space else LOOPBACK, machine.port(9876))
        # Its config.ini. A change counts from the next start.
        self.config = MINIMAL + TOLERANT + plugins('producer', 'producer_api', 'net', 'net_api') + self.listeners()

    # The configuration

    def listeners(self) -> str:
        return f'http-server-address = {LOOPBACK}:{self.http}\np2p-listen-endpoint = {written(self.p2p)}\n'

    def add(self, *lines: str) -> None:
        self.config += ''.join(line.rstrip('\n') + '\n' for line in lines)

    def set(self, option: str, value: object) -> None:
        """Replaces all lines of that option."""
        self.config = ''.join(line for line in self.config.splitlines(True) if line.partition('=')[0].strip() != option)
        self.add(f'{option} = {value}')

    def dial(self, *addresses: Address) -> None:
        self.add(*(f'p2p-peer-address = {written(address)}' for address in addresses))

    def produce_as(self, producer: str) -> None:
        self.add(f'producer-name = {producer}', f'signature-provider = {SigningKey(producer).provider}')

    def produce_as_eosio(self) -> None:
        self.add(EOSIO, DEVELOPMENT_KEY)

    def vote_as(self, *finalizers: str) -> None:
        """Without a finalizer, it only passes votes on. Leap knows no votes."""
        if is_spring(self.machine.workspace.nodeos):
            self.add('vote-threads = 2', f'finalizers-dir = {self.folder}/finalizers')
            self.add(*(f'signature-provider = {FinalizerKey(finalizer).provider}' for finalizer in finalizers))

    @property
    def text(self) -> str:
        """Its config.ini. Leap 4 gives a node that is no producer threads which exclude the tolerant time for a transaction."""
        needs_line = 'max-transaction-time' in self.config and 'producer-name' not in self.config
        return self.config + 'read-only-threads = 0\n' * needs_line

    @property
    def votes_folder(self) -> Path:
        """Where Spring keeps the finalizer's record of votes."""
        given = re.search(r'^finalizers-dir *= *(.+)$', self.config, re.M)
        return self.folder / 'data' / (given[1] if given else 'finalizers')

    def write_configuration(self) -> Path:
        self.folder.mkdir(exist_ok=True)
        file = self.folder / 'config.ini'
        file.write_text(self.text)
        return file

    # The process

    def start(self, *options: str | Path, wait: bool = True, is_slow: bool = False) -> None:
        """Without data or a snapshot, it begins at the genesis block. With `wait`, returns when its API answers.

        `is_slow` applies `slow_disk`, for a start that is a step of a guide.
        """
        if self.p2p[0] != LOOPBACK:
            self.machine.open_ports(self.p2p[1])
        self.write_configuration()
        data = self.folder / 'data'
        if not data.exists() and '--snapshot' not in options:
            options = ('--genesis-json', GENESIS, *options)
        variables = {'LD_PRELOAD': str(slow_disk.library(self.machine.workspace))} if is_slow else {}
        self.launch(self.machine.workspace.nodeos, '--config-dir', self.folder, '--data-dir', data, *options, **variables)

        def answers() -> Any:
            self.require_running()
            return self.info()
        if wait:
            until(f'{self.title} answers', answers, every=0.1)

    def restart(self, is_slow: bool = False) -> None:
        self.stop()
        self.start(is_slow=is_slow)

    def restart_from(self, snapshot: Path, is_slow: bool = False) -> None:
        """Only the finalizer's record of votes is kept."""
        self.stop()
        for entry in set((self.folder / 'data').iterdir()) - {self.votes_folder}:
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        self.start('--snapshot', snapshot, is_slow=is_slow)

    # The API

    def call(self, path: str, body: object = None, timeout: float = 10) -> Any:
        """Raises one of `NO_ANSWER` unless the call succeeds."""
        status, answer = self.machine.request(self.http, f'/v1/{path}', body or {}, timeout)
        if status >= 300:
            raise ValueError(f'{self.title} answers {path} with {status}: {str(answer)[:600]}')
        return answer

    def ask(self, path: str, body: object = None) -> Any:
        """Empty unless the call succeeds."""
        try:
            return self.call(path, body)
        except NO_ANSWER:
            return {}

    def info(self) -> Any:
        return self.call('chain/get_info')

    def head(self) -> int:
        return self.info()['head_block_num']

    def head_slot(self) -> int:
        return slot_in(self.info()['head_block_time'])

    def block(self, height: int) -> Any:
        return self.call('chain/get_block', {'block_num_or_id': height})

    def slot_of(self, height: int) -> int:
        return slot_in(self.call('chain/get_block_info', {'block_num': height})['timestamp'])

    def wait_for_blocks(self, count: int) -> None:
        height = self.head() + count
        until(f'{self.title} has block {height}', lambda: self.head() >= height)

    def snapshot(self) -> Path:
        return Path(self.call('producer/create_snapshot', timeout=SNAPSHOT_SECONDS)['snapshot_name'])

    def reference(self) -> tuple[bytes, bytes]:
        """The ids of the chain and of the block that a new transaction refers to."""
        info = self.info()
        return bytes.fromhex(info['chain_id']), bytes.fromhex(info['last_irreversible_block_id'])

    def transaction(self, *actions: antelope.Action) -> tuple[str, bytes]:
        """The id, and the body for send_transaction."""
        # The chain's clock may be a fast one.
        now = max(time.time(), time_in(self.info()['head_block_time']))
        return antelope.transaction(*self.reference(), int(now) + 120, actions)

    def push(self, what: str, actions: Sequence[antelope.Action]) -> None:
        """Repeats the transaction until nodeos takes it, because what it needs may come only with the next block."""
        until(what, lambda: self.call('chain/send_transaction', self.transaction(*actions)[1]), every=0.3)
