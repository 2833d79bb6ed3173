# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A main network's machine, about 3000 times smaller.

nodeos has its own user, its state on a tmpfs with room for one, and its blocks behind a link to another volume. The system disk
has room for neither a state nor a snapshot. The block log begins at a snapshot, and nodeos is slow to start, to write and to stop.
"""
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from . import antelope
from .machine import Machine
from .networks import Switch
from .nodeos import MINIMAL, Nodeos, plugins
from .systemd import Container
from .workspace import Workspace

VOLUME = '/srv/volume'
ROWS, ROW_BYTES = 400, 60_000
SYSTEM_DISK_BYTES, VOLUME_BYTES = 26 << 20, 600 << 20


class LargeState:
    """A chain whose state is mostly table rows: a data directory in which nodeos has loaded its snapshot, and made a few blocks."""

    def __init__(self, machine: Machine) -> None:
        node = Nodeos(machine)
        node.produce_as_eosio()
        node.start()
        # WebAssembly: the action's data are the key, and the value is the contract's empty memory.
        own, key = (antelope.I64, b'\x20\0'), (antelope.I64, b'\x41\x10\x29\3\0')
        value, size = (antelope.I32, b'\x41\x28'), (antelope.I32, b'\x41' + antelope.varuint(ROW_BYTES))
        node.push('the contract is set', [antelope.contract('db_store_i64', [own, own, own, key, value, size], antelope.I32)])
        for first in range(0, ROWS, 50):
            node.push('rows are stored', [('', number.to_bytes(8, 'little')) for number in range(first, first + 50)])
        node.wait_for_blocks(2)
        node.restart_from(Path(shutil.move(node.snapshot(), machine.folder)))
        node.wait_for_blocks(4)
        node.stop()
        self.data = node.folder / 'data'
        self.bytes = sum(file.stat().st_blocks * 512 for file in (self.data / 'state').iterdir())

    def copy(self, part: str, target: Path) -> None:
        subprocess.run(['cp', '-rT', '--sparse=always', self.data / part, target], check=True)


class LargeMachine(Container):
    """`data` is nodeos's data directory. A machine with an odd number has a split block log, and the others a pruned one."""

    def __init__(self, workspace: Workspace, number: int, network: Switch, shared: Iterable[Path], data: str) -> None:
        super().__init__(workspace, number, network, shared)
        self.data = data
        system, volume = self.add_disk('system', SYSTEM_DISK_BYTES), self.add_disk('volume', VOLUME_BYTES)
        for name, place in (('prodha', '/var/lib/prodha'), ('nodeos', data)):
            (system / name).mkdir()
            self.disks[place] = system / name
        self.disks[VOLUME] = volume
        # Unlike the harness's usual file, this one has nothing that a producer's would not have.
        self.nodeos.config = MINIMAL + plugins('producer_api', 'net_api', 'state_history', 'trace_api') + self.nodeos.listeners()
        self.nodeos.add(
            'max-transaction-time = 150', 'trace-history = true', 'trace-no-abis = true', f'snapshots-dir = "{VOLUME}/new snapshots"',
            f'trace-dir = {VOLUME}/traces', f'state-history-dir = {VOLUME}/history',
            'blocks-log-stride = 100' if number % 2 else 'block-log-retain-blocks = 100000')

    def add_disk(self, name: str, size: int) -> Path:
        """This computer mounts it, so it outlasts the machine's power."""
        folder = self.folder / name
        folder.mkdir()
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size},mode=755', name, folder], check=True)
        self.workspace.callback(lambda: subprocess.run(['umount', '--lazy', folder], check=False))
        return folder

    def install_state(self, state: LargeState, user: str) -> None:
        self.run(f'''mkdir -p {self.data}/state {VOLUME}/blocks "{VOLUME}/new snapshots"; ln -s {VOLUME}/blocks {self.data}/blocks
            echo "tmpfs {self.data}/state tmpfs size={state.bytes * 8 // 5},mode=755,uid=$(id -u {user}) 0 0" >> /etc/fstab
            systemctl daemon-reload; mount {self.data}/state''')
        state.copy('state', self.path(f'{self.data}/state'))
        state.copy('blocks', self.path(f'{VOLUME}/blocks'))
        self.run(f'chown -R {user} {self.data} {VOLUME}')
        self.slow_down_nodeos(slows_writes=True)
