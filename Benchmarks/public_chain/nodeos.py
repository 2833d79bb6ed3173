# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A nodeos with a folder of its own."""
import http.client
import json
import shutil
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import antelope

from .keys import FinalizerKey, SigningKey
from .schedule import slot_at, time_in
from .waiting import until
from .workspace import LOOPBACK, Address, Workspace, stop, written

# The arguments of `antelope.pack_action`.
Action = tuple[Any, ...]
COMMON_LINES = [
    *(f'plugin = eosio::{plugin}_plugin' for plugin in ('chain_api', 'producer', 'producer_api', 'net', 'net_api')),
    'max-clients = 0',
    'p2p-max-nodes-per-host = 100',
    'connection-cleanup-period = 2',
    'max-transaction-time = 450',
    'http-max-response-time-ms = 1000',
    'chain-state-db-size-mb = 256',
    'chain-state-db-guard-size-mb = 32',
    'resource-monitor-not-shutdown-on-threshold-exceeded = true',
]
# nodeos answers when the snapshot's block is irreversible, which takes three minutes with 21 producers before Savanna.
SNAPSHOT_SECONDS = 400


class Nodeos:
    process: subprocess.Popen[bytes]

    def __init__(self, workspace: Workspace, title: str, listen: Address | None = None) -> None:
        self.workspace = workspace
        self.title = title
        self.folder = workspace.folder / title
        self.folder.mkdir()
        self.log = self.folder / 'nodeos.log'
        # The beginning of its command.
        self.launcher: list[str] = []
        self.http = workspace.take_port()
        self.p2p = listen or (LOOPBACK, workspace.take_port())
        # Its config.ini. A change counts from the next start.
        self.lines = [
            *COMMON_LINES, f'http-server-address = {LOOPBACK}:{self.http}', f'p2p-listen-endpoint = {written(self.p2p)}']
        if workspace.programs.has_savanna:
            self.lines += ['vote-threads = 2', f'finalizers-dir = {self.folder}/finalizers']

    def produce_as(self, producer: str) -> None:
        self.lines += [f'producer-name = {producer}', f'signature-provider = {SigningKey(producer).provider}']

    def vote_as(self, finalizer: str) -> None:
        if self.workspace.programs.has_savanna:
            self.lines.append(f'signature-provider = {FinalizerKey(finalizer).provider}')

    def produce_as_eosio(self) -> None:
        self.lines += [
            'producer-name = eosio', 'enable-stale-production = true',
            f'signature-provider = {antelope.PUBLIC}=KEY:{antelope.PRIVATE}']

    def write_configuration(self) -> Path:
        file = self.folder / 'config.ini'
        file.write_text('\n'.join(self.lines) + '\n')
        return file

    def start(self, *options: str | Path) -> None:
        self.write_configuration()
        program: list[str | Path] = [*self.launcher, self.workspace.programs.nodeos]
        self.process = self.workspace.launch(
            [*program, '--config-dir', self.folder, '--data-dir', self.folder / 'data', *options],
            self.log)

        def answers() -> Any:
            self.require_running()
            return self.info()
        until(f'nodeos {self.title} answers', answers, every=0.1)

    def require_running(self) -> None:
        if self.process.poll() is not None:
            raise RuntimeError(f'nodeos exited with {self.process.returncode}; see {self.log}')

    def restart(self) -> None:
        stop(self.process)
        self.start()

    def restart_from(self, snapshot: Path) -> None:
        """Only the finalizer's record of votes is kept."""
        stop(self.process)
        shutil.rmtree(self.folder / 'data')
        self.start('--snapshot', snapshot)

    def call(self, path: str, body: object = None, timeout: float = 5) -> Any:
        connection = http.client.HTTPConnection(LOOPBACK, self.http, timeout=timeout)
        try:
            connection.request('POST', f'/v1/{path}', body if isinstance(body, bytes) else json.dumps(body or {}))
            response = connection.getresponse()
            answer = response.read()
        finally:
            connection.close()
        if response.status >= 300:
            raise ValueError(f'{self.title} answers {path} with {response.status}: {answer[:400]!r}')
        return json.loads(answer)

    def info(self) -> Any:
        return self.call('chain/get_info')

    def head(self) -> int:
        return self.info()['head_block_num']

    def head_slot(self) -> int:
        return slot_at(time_in(self.info()['head_block_time']))

    def slot_of(self, height: int) -> int:
        return slot_at(time_in(self.call('chain/get_block_info', {'block_num': height})['timestamp']))

    def snapshot(self) -> Path:
        return Path(self.call('producer/create_snapshot', timeout=SNAPSHOT_SECONDS)['snapshot_name'])

    def push(self, what: str, actions: Sequence[Action]) -> None:
        """Repeats the transaction until nodeos takes it, because what it needs may come only with the next block."""
        def attempt() -> Any:
            info = self.info()
            chain, block = (bytes.fromhex(info[key]) for key in ('chain_id', 'last_irreversible_block_id'))
            return self.call('chain/send_transaction', antelope.transaction(chain, block, int(time.time()) + 60, actions)[1])
        until(what, attempt, every=0.3)
