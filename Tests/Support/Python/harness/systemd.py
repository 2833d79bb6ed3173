# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A machine that boots a real systemd, and the package to install there."""
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from . import boot, ordinary, slow_disk
from .machine import COMMAND_SECONDS, Machine
from .networks import Switch, ip
from .nodeos import Nodeos
from .results import Unavailable, require
from .waiting import eventually
from .workspace import PROJECT, Workspace

PRELOADED = '/etc/ld.so.preload'
NODEOS_UNIT = '''[Service]
User=nodeos
StateDirectory=nodeos
ExecStart={nodeos} --config-dir /etc/nodeos --data-dir /var/lib/nodeos --genesis-json /etc/nodeos/genesis.json $REPLAY
EnvironmentFile=-/etc/nodeos/replay
[Install]
WantedBy=multi-user.target
'''
NODEOS_SCRIPT = '''#!/bin/bash
DIR=/opt/mainnet
[ -d {data}/blocks ] || FIRST="--genesis-json $DIR/genesis.json"
{nodeos} --data-dir {data} --config-dir $DIR $FIRST "$@" >> $DIR/log 2>&1 &
'''


def find_nspawn() -> str:
    if not (found := os.environ.get('PRODHA_NSPAWN') or shutil.which('systemd-nspawn')):
        raise Unavailable('needs systemd-nspawn, of the package systemd-container')
    return found


def library_folders(program: Path) -> set[Path]:
    """Those outside the system, which a build needs that is not static."""
    listing = subprocess.run(['ldd', program], capture_output=True, text=True, check=False).stdout
    return {Path(os.path.normpath(path)).parent for path in re.findall(r'=> (/\S+)', listing) if not path.startswith(('/usr/', '/lib'))}


def make_package(workspace: Workspace) -> tuple[Path, list[Path]]:
    """PRODHA_PACKAGE, or else a package of the workspace's prodha; and the folders that a `Container` must share for it."""
    folder = workspace.folder / 'share'
    folder.mkdir()
    if given := os.environ.get('PRODHA_PACKAGE'):
        return Path(shutil.copy(given, folder)), [folder]
    done = subprocess.run(
        ['make', '-s', '-C', PROJECT, 'deb', f'PROGRAM={workspace.prodha}', f'PACKAGE_PLACE={folder}',
         'PACKAGE_PACKAGES=debhelper fakeroot'],
        env={**os.environ, 'DPKG_DEB_COMPRESSOR_TYPE': 'none'}, capture_output=True, text=True, check=False)
    require('make deb', done.returncode == 0, done.stderr[-2000:])
    return next(folder.glob('prodha_*.deb')), [folder, *library_folders(workspace.prodha)]


class Container(Machine):
    """Its programs are started with `systemctl`, and its disk outlasts a power failure.

    It boots the system in the folder `root`, by default an overlay of this computer's. `shared` are folders of this computer
    that it can read at the same paths.
    """

    # Where its commands and relative paths begin.
    home = Path('/root')

    def __init__(self, workspace: Workspace, number: int, network: Switch, shared: Iterable[Path] = (), root: Path | None = None) -> None:
        self.nspawn = find_nspawn()
        super().__init__(workspace, number, network)
        self.switch, self.shared = network, list(shared)
        # Folders of this computer that it can write, by their paths on the machine.
        self.disks: dict[str, Path] = {}
        self.root = root or self.folder / 'root'
        self.process: subprocess.Popen[bytes] | None = None
        self.nodeos = Nodeos(self)
        workspace.callback(self.power_off)

    def make_disk(self) -> None:
        """The first boot makes it."""

    def path(self, path: str) -> Path:
        """Where this process finds a file of the running machine. A relative path begins at `home`."""
        return Path(f'/proc/{self.init()}/root{self.home / path}')

    @property
    def etc(self) -> Path:
        return self.path('/etc/prodha')

    def write(self, path: str, text: str) -> None:
        """As root, under the machine's umask."""
        self.finish(self.spawn('sh', '-c', 'mkdir -p "$(dirname "$0")" && cat > "$0"', path, stdin=subprocess.PIPE), given=text)

    def command_prefix(self) -> list[str]:
        return ['nsenter', '--target', str(self.init()), '--all', '--root', '--wd', 'env', f'--chdir={self.home}']

    def environment(self) -> dict[str, str]:
        return {'HOME': '/root', 'LANG': 'C.UTF-8', 'PATH': '/usr/sbin:/usr/bin:/usr/local/bin'}

    def move_to(self, number: int) -> None:
        """Its addresses vanish, and it gets the name and the addresses of machine `number`."""
        ip('-n', self.space, 'address', 'flush', 'dev', 'eth0', 'scope', 'global')
        self.number, self.host, self.addresses = number, ordinary.host_name(number), ordinary.addresses(number)
        for address in self.addresses:
            self.add_address(address)
        self.write('/etc/hosts', ordinary.hosts_file(number))
        self.run(f'hostname bp{number}')

    # Power

    def init(self) -> int:
        """The process id of its systemd on this computer."""
        if self.process:
            found = subprocess.run(['pgrep', '-P', str(self.process.pid), '-x', 'systemd'], capture_output=True, check=False)
            if found.stdout:
                return int(found.stdout)
        raise ProcessLookupError(f'{self.name} has not booted')

    def power_on(self) -> None:
        self.switch.set_link(self.space, is_up=True)
        console, hosts = self.folder / 'console.log', self.folder / 'hosts'
        hosts.write_text(ordinary.hosts_file(self.number))
        with console.open('a') as log:
            process = self.process = subprocess.Popen(
                ['unshare', '--mount', '--propagation', 'slave', sys.executable, '-I', boot.__file__, self.nspawn, self.space,
                 self.root, f'bp{self.number}', hosts, ordinary.TMP_OPTIONS, self.home,
                 *self.shared, *(f'{folder}:{place}' for place, folder in self.disks.items())],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

        def has_booted() -> tuple[bool, str]:
            require(f'{self.name} boots', process.poll() is None, console.read_text())
            state = self.run('systemctl is-system-running', must=False).strip()
            return state in ('running', 'degraded'), state
        eventually(f'{self.name} has booted', has_booted, COMMAND_SECONDS, every=0.5)

    def power_off(self) -> None:
        if not self.process:
            return
        # A machine without power neither closes nor refuses connections.
        self.switch.set_link(self.space, is_up=False)
        try:
            os.kill(self.init(), signal.SIGKILL)
        except ProcessLookupError:
            self.process.kill()
        self.process.wait(COMMAND_SECONDS)
        self.process = None
        for group in boot.control_groups(self.space):
            for path, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(path)

    def lose_disk(self) -> None:
        """The next boot of an overlay is that of a new machine."""
        self.power_off()
        shutil.rmtree(self.folder)
        self.folder.mkdir()
        self.change_firewall('flush chain inet firewall opened')

    # Units

    def unit_property(self, unit: str, name: str) -> str:
        return self.run(f'systemctl show --value --property {name} {unit}').strip()

    def unit_log(self, unit: str) -> str:
        """Since the unit last started."""
        return self.run(f'journalctl -o cat _SYSTEMD_INVOCATION_ID={self.unit_property(unit, "InvocationID")}')

    def install_nodeos(self, genesis: str) -> None:
        """Starts its nodeos as the unit `nodeos`. The folders of the program and of its libraries must be shared."""
        self.run('useradd -r nodeos; install -d -o nodeos /etc/nodeos')
        self.write('/etc/nodeos/genesis.json', genesis)
        self.write('/etc/nodeos/config.ini', self.nodeos.text)
        self.write('/etc/systemd/system/nodeos.service', NODEOS_UNIT.format(nodeos=self.workspace.nodeos.resolve()))
        self.run('chown -R nodeos /etc/nodeos; systemctl daemon-reload; systemctl enable --now nodeos')

    def install_nodeos_script(self, genesis: str) -> None:
        """The same without a unit: the user `eos` runs /opt/mainnet/start.sh, and has the data in a private home folder."""
        self.write('/opt/mainnet/genesis.json', genesis)
        self.write('/opt/mainnet/config.ini', self.nodeos.text)
        self.write('/opt/mainnet/start.sh', NODEOS_SCRIPT.format(nodeos=self.workspace.nodeos.resolve(), data='/home/eos/data'))
        self.run('useradd -m eos; chmod 700 ~eos; chown -R eos /opt/mainnet; chmod +x /opt/mainnet/start.sh; su - eos -c /opt/mainnet/start.sh')

    def slow_down_nodeos(self, slows_writes: bool = False, start_seconds: int = slow_disk.START_SECONDS) -> None:
        """Applies `slow_disk` to each nodeos that starts from now on, whoever starts it."""
        library = '/usr/local/lib/slow_disk.so'
        # Running programs have mapped the former one.
        shutil.copy(slow_disk.library(self.workspace, slows_writes, start_seconds), self.path(f'{library}.new'))
        self.path(f'{library}.new').replace(self.path(library))
        self.run(f'echo {library} > {PRELOADED}; chmod 644 {PRELOADED}')
