# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A producer in two regions, on machines with systemd and the package, as `prodha setup --install --start` leaves them.

In each region, peer 1 runs nodeos as a unit, peer 2 runs it by a script, and peer 3 is a witness.
"""
import json
import re
import shutil
import subprocess
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import Any

from .machine import COMMAND_SECONDS, Machine
from .networks import Switch
from .nodeos import GENESIS, Nodeos
from .ordinary import API_PORT, P2P_PORT, PEER_PORT, host_name
from .systemd import NODEOS_SCRIPT, NODEOS_UNIT, Container, find_nspawn, library_folders, make_package
from .waiting import eventually
from .workspace import Workspace

DISK_BYTES = 200 << 20
until = partial(eventually, within=COMMAND_SECONDS, every=0.5)


class Host(Container):
    def __init__(self, workspace: Workspace, number: int, network: Switch, shared: Iterable[Path]) -> None:
        super().__init__(workspace, number, network, shared)
        self.region, self.id = 'east' if number < 4 else 'west', (number - 1) % 3 + 1
        self.label, self.is_witness = f'{self.region}/{self.id}', self.id == 3
        self.nodeos_folder = '/etc/nodeos' if self.id == 1 else '/opt/mainnet'
        self.data = '/var/lib/nodeos' if self.id == 1 else '/opt/mainnet/data'
        # This computer mounts nodeos's disk, so it outlasts the machine's power.
        disk = self.disks[self.data] = self.folder / 'disk'
        disk.mkdir()
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={DISK_BYTES},mode=755', 'disk', disk], check=True)
        workspace.callback(lambda: subprocess.run(['umount', '--lazy', disk], check=False))

    def prepare_nodeos(self) -> list[str | Path]:
        """Writes its files, and returns the options that tell `prodha setup` of this stopped nodeos."""
        self.nodeos.produce_as_eosio()
        self.nodeos.add(f'p2p-server-address = {self.host}:9876')
        self.nodeos.dial((host_name(9), 9876))
        script, template = ('/etc/systemd/system/nodeos.service', NODEOS_UNIT.replace(' $REPLAY', '')) if self.id == 1 else (
            '/opt/mainnet/start.sh', NODEOS_SCRIPT.replace(' "$@"', ''))
        self.write(script, template.format(nodeos=self.workspace.nodeos.resolve(), data=self.data))
        self.write(f'{self.nodeos_folder}/genesis.json', GENESIS.read_text())
        self.write(f'{self.nodeos_folder}/config.ini', self.nodeos.config)
        self.run(f'useradd -m nodeos; chown -R nodeos {self.data} {self.nodeos_folder}')
        if self.id == 1:
            self.run('systemctl enable nodeos')
        return ['--nodeos-config', self.nodeos.write_configuration(), '--nodeos-script', script,
                '--nodeos-arguments', f'--config-dir {self.nodeos_folder} --data-dir {self.data}']

    def processes(self) -> tuple[str, str]:
        """Those of the peer and of nodeos."""
        return self.unit_property(f'prodha@{self.id}', 'MainPID'), self.run('pgrep -o nodeos', must=False).strip()

    def work(self) -> Any:
        """Root's records of restarts and restores."""
        file = self.etc / f'work-{self.region}-{self.id}.json'
        return json.loads(file.read_text())['work'] if file.exists() else []


class Deployment:
    def __init__(self, workspace: Workspace, is_sole: bool = True) -> None:
        find_nspawn()
        self.is_sole = is_sole
        network, nodeos = Switch(workspace), workspace.nodeos.resolve()
        self.package, shared = make_package(workspace)
        self.hosts = [Host(workspace, number, network, {*shared, nodeos.parent, *library_folders(nodeos)}) for number in range(1, 7)]
        self.east, self.west = self.hosts[:3], self.hosts[3:]
        self.outside = Nodeos(Machine(workspace, 9, network))
        # The operator types on this machine.
        self.desk = self.east[0]
        self.words_of_start: list[str] = []

    def start(self, restores_itself: bool = True) -> None:
        self.outside.start()
        options: list[str | Path] = ['--sole-producer'] if self.is_sole else []
        for host in self.hosts:
            host.power_on()
            host.run(f'dpkg -i {self.package}')
            host.open_ports(PEER_PORT, API_PORT, P2P_PORT)
            options += ['--witness', host.host] if host.is_witness else host.prepare_nodeos()
        regions = [f'{hosts[0].region}={",".join(host.host for host in hosts)}' for hosts in (self.east, self.west)]
        self.outside.machine.prodha('setup', *regions, *options, '--yes', must=True)
        for host in self.hosts:
            shutil.copy(self.outside.machine.folder / f'prodha-setup/{host.region}-{host.id}.tar', host.path('own.tar'))
            host.run('prodha setup --install own.tar --start')
            if not restores_itself:
                host.run(f'systemctl disable --now prodha-reinit@{host.id}.timer prodha-snapshot@{host.id}.timer')
        until('the east is activated', lambda: ((done := self.desk.prodha('activate', '--yes', *self.words_of_start))[0] == 0, done[1]))
        self.all_are_ready()

    def all_are_ready(self) -> None:
        def look() -> tuple[bool, str]:
            screen = self.desk.prodha('status')[1]
            return '\n'.join(re.findall('.*:9988 .*', screen)).count(' ready') >= 4 and 'is producing' in screen, screen
        until('each peer with a nodeos is ready', look)

    def processes(self) -> dict[str, tuple[str, str]]:
        return {host.label: host.processes() for host in self.hosts}

    def changed_since(self, before: dict[str, tuple[str, str]]) -> list[str]:
        return [label for label, now in self.processes().items() if now != before[label]]

    def leader(self, hosts: list[Host]) -> Host:
        peers = self.desk.regions()[0][hosts[0].region]['peers']
        return hosts[peers[0]['status']['raft']['leader_id'] - 1]

    def follower(self, hosts: list[Host]) -> Host:
        return hosts[1] if self.leader(hosts) is hosts[0] else hosts[0]
