# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""One `prodha run`: its files, its process, its API, and the nodeos beside it."""
import re
import ssl
import subprocess
from pathlib import Path
from typing import Any

from . import antelope
from .daemon import Daemon
from .machine import ETC, Machine
from .nodeos import EOSIO, Nodeos
from .results import require
from .waiting import NO_ANSWER
from .workspace import API_OFFSET, LOOPBACK, SIGNER_OFFSET, Address, written


class Peer(Daemon):
    def __init__(self, machine: Machine, identity: int | None = None, port: int | None = None) -> None:
        """By default it has its machine's number, and is the only peer there."""
        super().__init__(machine, 'prodha')
        self.id = identity or machine.number
        port = port or machine.port(8988)
        self.raft, self.api, self.signer = (machine.address, port), port + API_OFFSET, port + SIGNER_OFFSET
        self.gate = (machine.address, machine.port(9876))
        # It runs only if a test starts it.
        self.nodeos = Nodeos(machine, (LOOPBACK, machine.port(9877)))
        self.is_witness = False
        # The value of `prodha setup --name`.
        self.instance = ''
        self.state = machine.folder / 'state'
        # Set if its API has TLS.
        self.tls: ssl.SSLContext | None = None

    # The files

    @property
    def file(self) -> Path:
        return self.machine.etc / self.instance / 'group.yaml'

    def edit(self, old: str, new: str) -> None:
        text = self.file.read_text()
        require(f'expected {old} in {self.file}; has prodha setup changed?', old in text)
        self.file.write_text(text.replace(old, new))

    def token(self) -> str:
        return self.file.with_name('operator.token').read_text().split()[-1]

    def unpack(self, archive: Path) -> None:
        """Installs an archive of `prodha setup` as the README does, and adapts the paths that machines would share."""
        subprocess.run(['tar', '-xkf', archive, '-C', self.machine.etc], check=True)
        sockets = ('/run/prodha-nodeos', str(self.machine.folder))
        text = self.file.read_text().replace('/var/lib/prodha', str(self.state)).replace(*sockets)
        self.file.write_text(text if self.machine.space else text.replace(str(ETC), str(self.machine.etc)))
        if '\n  tls:\n' in text:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            self.tls.load_verify_locations(self.file.with_name('tls') / 'ca.pem')
        if (ini := self.file.with_name('nodeos.ini')).exists():
            # As bytes, so that nodeos gets the line ends that setup wrote.
            self.nodeos.config = ini.read_bytes().decode().replace(*sockets)
            ini.write_bytes(self.nodeos.config.encode())
        if self.instance:
            # The ports follow from the group's name.
            port = int(re.findall(r'address: "[^"]+:(\d+)', text)[0])
            self.raft, self.api, self.signer = (self.machine.address, port), port + API_OFFSET, port + SIGNER_OFFSET
        self.open_ports()

    def open_ports(self) -> None:
        """Those that the manual lists. Setup gives the API TLS exactly if other regions or remote clients are to reach it."""
        self.machine.open_ports(self.raft[1], *([] if self.is_witness else [self.gate[1]]), *([self.api] if self.tls else []))

    def guard_nodeos(self, other_gates: list[Address]) -> dict[str, Any]:
        """Lets its nodeos produce as eosio behind the gates, and returns the section `nodeos` for the peer's file."""
        self.nodeos.add(
            EOSIO, 'pause-on-startup = true', 'keosd-provider-timeout = 300',
            f'signature-provider = {antelope.PUBLIC}=KEOSD:http://{LOOPBACK}:{self.signer}/v1/wallet/sign_digest')
        key = self.machine.folder / 'key'
        key.touch(0o600)
        key.write_text(antelope.PRIVATE + '\n')
        return {
            'http': f'http://{LOOPBACK}:{self.nodeos.http}',
            'p2p': {'node': written(self.nodeos.p2p), 'listen': written(self.gate), 'peers': list(map(written, other_gates))},
            'signer': {'public_key': antelope.PUBLIC, 'key_file': str(key)}}

    # The process

    def config_options(self) -> list[str]:
        """What a command on its machine needs to find the file."""
        return [] if self.machine.space and not self.instance else ['--config', str(self.file)]

    def start(self) -> None:
        """With the command line of the systemd unit."""
        options = [self.instance] if self.instance else [str(self.id), *self.config_options()]
        self.launch('prodha', 'run', '--self', *options, STATE_DIRECTORY=str(self.state))

    def prodha(self, *words: str | Path, given: str = '', must: bool = False) -> tuple[int, str]:
        """Runs a command for its group on its machine."""
        return self.machine.prodha(*words, *self.config_options(), given=given, must=must)

    def request(self, path: str, body: object = None, timeout: float = 5) -> tuple[int, Any]:
        return self.machine.request(self.api, path, body, timeout, self.tls)

    def get(self, call: str, timeout: float = 1) -> Any:
        """The answer to a call below /v1/prodha. Empty if there is none."""
        try:
            return self.request(f'/v1/prodha/{call}', timeout=timeout)[1]
        except NO_ANSWER:
            return {}
