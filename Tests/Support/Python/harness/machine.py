# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A place where programs run: an address, a folder, and prodha's folder of configuration."""
import contextlib
import fcntl
import http.client
import json
import os
import shutil
import ssl
import struct
import subprocess
import termios
from pathlib import Path
from typing import Any

from . import ordinary
from .networks import Sites, Switch, add_namespace, entered, ip
from .results import Failure, require
from .workspace import LOOPBACK, Workspace

ETC = Path('/etc/prodha')
# `ip netns exec NAME` shows each entry of the folder NAME in here in place of that of /etc.
NAMESPACES_ETC = Path('/etc/netns')
COMMAND_SECONDS = 240
# Keeps a machine's mounts and host name until its input ends. The arguments are entries of this computer's /tmp that stay visible.
HOLDER = f'''hostname "$0"; cd /tmp; mount -t tmpfs -o {ordinary.TMP_OPTIONS} tmp /tmp
for entry; do
    if [ -d "$entry" ]; then mkdir "/tmp/$entry"; else touch "/tmp/$entry"; fi
    mount --no-canonicalize --rbind "./$entry" "/tmp/$entry"
done
echo ready; exec cat'''


def remove_mount_point() -> None:
    """Its removal would unmount the configuration of another run's machines."""
    if not any(NAMESPACES_ETC.glob('*/prodha')):
        with contextlib.suppress(OSError):
            ETC.rmdir()


class Machine:
    """In a network, machine N is a namespace as `ordinary` describes it, with the usual ports and an /etc/prodha of its own.

    Without a network it needs no root: it has the address 127.0.0.(10 + N), and its programs take free ports.
    """

    def __init__(self, workspace: Workspace, number: int = 0, network: Switch | Sites | None = None, site: str = '',
                 name: str = '') -> None:
        self.workspace, self.number, self.site = workspace, number, site
        self.name = name or f'bp{number}'
        self.addresses = ordinary.addresses(number) if network else [f'127.0.0.{10 + number}']
        # What an operator calls it, as in the arguments of `prodha setup`.
        self.host = ordinary.host_name(number) if network else self.address
        self.folder = workspace.folder / self.name
        self.folder.mkdir()
        # More variables for its commands.
        self.variables: dict[str, str] = {}
        self.space = add_namespace(workspace, self.name) if network else ''
        if network:
            network.connect(self.space, site)
            for address in self.addresses:
                self.add_address(address)
            for device in ('lo', 'eth0'):
                ip('-n', self.space, 'link', 'set', device, 'up')
            self.change_firewall(ordinary.FIREWALL)
        self.make_disk()

    def make_disk(self) -> None:
        # Behind a broken link, a search of PATH would find an installed prodha.
        require(f'{self.workspace.prodha} is missing; build it, or set PRODHA', self.workspace.prodha.is_file())
        (self.folder / 'bin').mkdir()
        (self.folder / 'bin/prodha').symlink_to(self.workspace.prodha)
        self.etc.mkdir(parents=True)
        if self.space:
            with contextlib.suppress(FileExistsError):
                ETC.mkdir()
                self.workspace.callback(remove_mount_point)
            self.workspace.callback(shutil.rmtree, self.etc.parent)
            self.etc.with_name('hosts').write_text(ordinary.hosts_file(self.number))
            self.holder = self.start_holder()

    def start_holder(self) -> subprocess.Popen[str]:
        paths = [form for path in self.workspace.needed_paths if path.exists() for form in (path.absolute(), path.resolve())]
        entries = {path.parts[2] for path in paths if path.parent.is_relative_to('/tmp')}
        holder = self.workspace.enter_context(subprocess.Popen(
            ['ip', 'netns', 'exec', self.space, 'unshare', '--uts', 'sh', '-ec', HOLDER, f'bp{self.number}', *entries],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True))
        self.workspace.callback(holder.kill)
        require(f'{self.name} gets its /tmp', holder.stdout and holder.stdout.readline() == 'ready\n')
        return holder

    @property
    def etc(self) -> Path:
        """Where this process finds the machine's /etc/prodha."""
        return NAMESPACES_ETC / self.space / 'prodha' if self.space else self.folder / 'etc'

    # The network

    @property
    def address(self) -> str:
        """The one of IPv4."""
        return self.addresses[0]

    def add_address(self, address: str) -> None:
        ip('-n', self.space, 'address', 'add', 'dev', 'eth0', *([f'{address}/64', 'nodad'] if ':' in address else [f'{address}/24']))

    def change_firewall(self, commands: str) -> None:
        ip('netns', 'exec', self.space, 'nft', commands)

    def open_ports(self, *ports: int | str) -> None:
        """Each is a port of TCP, or a range such as '1-1023'. A machine without a network has no firewall."""
        if self.space:
            self.change_firewall(f'add rule inet firewall opened tcp dport {{ {", ".join(map(str, ports))} }} accept')

    def limit_unsent_data(self) -> None:
        """Unlike a loss of power, SIGKILL leaves the kernel to deliver what a program has written, for minutes. This allows one retry."""
        assert self.space, 'the setting must not change this computer'
        self.run('echo 1 > /proc/sys/net/ipv4/tcp_orphan_retries')

    def has_unsent_data(self) -> bool:
        """Whether a connection that its program has closed is still sending."""
        return bool(self.run('ss -Htn state fin-wait-1 state closing state last-ack'))

    def port(self, usual: int) -> int:
        return usual if self.space else self.workspace.take_port()

    def entered(self) -> contextlib.AbstractContextManager[None]:
        """The sockets that this thread opens meanwhile are the machine's."""
        return entered(self.space) if self.space else contextlib.nullcontext()

    def connect(self, port: int, timeout: float, tls: ssl.SSLContext | None = None) -> http.client.HTTPConnection:
        connection = (http.client.HTTPSConnection(LOOPBACK, port, timeout=timeout, context=tls) if tls
                      else http.client.HTTPConnection(LOOPBACK, port, timeout=timeout))
        # A connection that reopened itself would do so outside the namespace.
        connection.auto_open = 0
        with self.entered():
            connection.connect()
        return connection

    def request(self, port: int, path: str, body: object = None, timeout: float = 5,
                tls: ssl.SSLContext | None = None) -> tuple[int, Any]:
        """The status and the JSON of the answer on the machine's loopback. With a body, it is a POST."""
        with contextlib.closing(self.connect(port, timeout, tls)) as connection:
            if body is None:
                connection.request('GET', path)
            else:
                connection.request('POST', path, body if isinstance(body, bytes) else json.dumps(body))
            response = connection.getresponse()
            return response.status, json.loads(response.read())

    # Commands

    def command_prefix(self) -> list[str]:
        if not self.space:
            return []
        return ['nsenter', '--target', str(self.holder.pid), '--net', '--mount', '--uts', 'env', f'--chdir={self.folder}']

    def environment(self) -> dict[str, str]:
        """The caller's settings for prodha must not direct a command to another group."""
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(('PRODHA_', 'SUDO_'))}
        if self.space:
            inherited.pop('TMPDIR', None)
        return inherited | {'PATH': f'{self.folder}/bin:{os.environ["PATH"]}'}

    def spawn(self, *words: str | Path, variables: dict[str, str] | None = None, **streams: Any) -> subprocess.Popen[str]:
        """`streams` are those of `Popen`. By default there is no input, and one pipe has all output."""
        streams = {'stdin': subprocess.DEVNULL, 'stdout': subprocess.PIPE, 'stderr': subprocess.STDOUT} | streams
        return subprocess.Popen(
            [*self.command_prefix(), *words], cwd=self.folder, env=self.environment() | self.variables | (variables or {}),
            text=True, start_new_session=bool(self.space), umask=ordinary.UMASK if self.space else -1, **streams)

    def finish(self, process: subprocess.Popen[str], must: bool = True, given: str | None = None) -> str:
        """Returns the output. With `must`, an exit code other than 0 is a failure."""
        try:
            output = process.communicate(given, COMMAND_SECONDS)[0]
        except subprocess.TimeoutExpired:
            raise Failure(f'a command on {self.name} still runs after {COMMAND_SECONDS} s', process.args) from None
        finally:
            process.kill()
        require(f'exit {process.returncode} on {self.name}', not (must and process.returncode), f'{process.args!r}\n{output}')
        return output

    def shell(self, command: str, **variables: str) -> subprocess.Popen[str]:
        return self.spawn('bash', '-euc', command, variables=variables)

    def run(self, command: str, must: bool = True, **variables: str) -> str:
        return self.finish(self.shell(command, **variables), must)

    def screen(self, *words: str, **variables: str) -> str:
        """What a command shows on a terminal of 80 columns, however it ends."""
        reader, terminal = os.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack('4H', 1000, 80, 0, 0))
        process = self.spawn('timeout', str(COMMAND_SECONDS), *words, variables=variables, stdout=terminal)
        os.close(terminal)
        text = b''
        # Reading fails when the command has closed the terminal.
        with contextlib.suppress(OSError):
            while part := os.read(reader, 65536):
                text += part
        os.close(reader)
        process.wait()
        # Progress messages erase themselves.
        return '\n'.join(line.rpartition('\r\x1b[K')[2].rstrip() for line in text.decode().split('\r\n')).rstrip() + '\n'

    def prodha(self, *words: str | Path, given: str = '', must: bool = False) -> tuple[int, str]:
        """The exit code and the output."""
        process = self.spawn('prodha', *words, stdin=subprocess.PIPE)
        output = self.finish(process, must, given)
        return process.returncode, output

    def regions(self, *options: str | Path) -> tuple[dict[str, Any], str]:
        """The regions of `prodha status` by name, and what it printed."""
        code, text = self.prodha('status', '-o', 'json', *options)
        facts = f'exit {code}: {text[:3000]}'
        try:
            # Warnings may surround the document.
            document, _ = json.JSONDecoder().raw_decode(text, text.index('{'))
            return {region['name']: region for region in document['regions']}, facts
        except (ValueError, KeyError):
            return {}, facts
