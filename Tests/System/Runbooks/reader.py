# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The machines of a chain, and a reader who types the commands of the pages on them."""
import collections
import contextlib
import functools
import re
import subprocess
import time

import pages
from harness import chain
from harness.login import LoginMachine
from harness.machine import COMMAND_SECONDS
from harness.networks import Switch
from harness.nodeos import DEVELOPMENT_KEY, EOSIO, GENESIS
from harness.ordinary import P2P_PORT, host_name
from harness.results import Failure
from harness.slots import slot_in
from harness.systemd import find_nspawn, library_folders, make_package
from harness.waiting import eventually

# Seconds until a page's output must have appeared.
OUTPUT_PATIENCE = 60
until = functools.partial(eventually, within=COMMAND_SECONDS, every=0.5)
# What is added to the config.ini of each kind of machine.
FOLLOWER = f'p2p-peer-address = {host_name(9)}:{P2P_PORT}\n'
PRODUCER = FOLLOWER + EOSIO + DEVELOPMENT_KEY
OUTSIDE = f'producer-name = {chain.RIVAL}\nenable-stale-production = true\nhttp-validate-host = false\n' + DEVELOPMENT_KEY


def make_nodeos_package(folder, name, relations=''):
    """Stands for a version of nodeos: prodha sees only that nodeos stops and starts."""
    (folder / name / 'DEBIAN').mkdir(parents=True)
    (folder / name / 'DEBIAN/control').write_text(
        f'Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: empty\n{relations}')
    subprocess.run(['dpkg-deb', '--build', folder / name, folder / f'{name}.deb'], check=True, capture_output=True)
    return folder / f'{name}.deb'


def read_until_ready(process):
    """Whether `activate --take-over` waits for the old producer, and what it has printed so far. A warning may come first."""
    output = ''
    while line := process.stdout.readline():
        output += line
        if line.startswith('Ready'):
            return True, output
    return False, output


def prepare(machine, heading, index=0, **variables):
    """Types a block that the procedures only refer to, and that does not count among their commands."""
    for _, commands in pages.read()[0][heading][index].parts:
        for command in commands:
            machine.finish(machine.type(command, **variables))


def copy(source, file, target):
    prepare(source, pages.COPY, FILE=file, HOST=target.host)


class PageReader:
    """Types the commands of pages, and compares the outputs. A subclass has the `machines`."""

    def __init__(self, workspace, is_own):
        """`is_own` says of a heading whether this reader must use all its blocks."""
        self.blocks, self.looks = ({heading: found for heading, found in kind.items() if is_own(heading)} for kind in pages.read())
        self.unused = {('commands', heading, index) for heading, found in self.blocks.items() for index in range(len(found))}
        self.unused |= {('output', heading, index) for heading, found in self.looks.items() for index in range(len(found))}
        self.commands, self.waiting, self.outdated = 0, None, []
        self.transcript = workspace.enter_context(open(workspace.folder / 'transcript.txt', 'w', buffering=1))

    def places(self, machine):
        """The machines that each comment of the pages stands for."""
        raise NotImplementedError

    def enter(self, host, command, variables):
        return host.type(command, N=str(host.identity), **variables)

    def has_finished(self, place, commands, machine):
        """Called before the commands continue to the next machine."""

    def follow(self, heading, index=0, machine=None, **variables):
        """Runs a block of commands, and returns their outputs. `machine` is the one that the runbook is about."""
        self.unused.discard(('commands', heading, index))
        block, outputs = self.blocks[heading][index], []
        for place, commands in block.parts:
            for host in self.places(machine)[place]:
                for command in commands:
                    self.commands += 1 + command.count('&& \\\n')
                    process = self.enter(host, command, variables)
                    if place.endswith('left running'):
                        self.waiting = host, process
                        return []
                    outputs.append(self.note(host, command, host.finish(process)))
                self.has_finished(place, commands, host)
        self.compare(heading, index, outputs)
        return outputs

    def compare(self, heading, index, outputs):
        for page in self.blocks[heading][index].outputs:
            if not any(pages.shows(page, output) for output in outputs):
                self.mismatch(heading, page, ''.join(outputs))

    def see(self, heading, index=0, machine=None):
        """Repeats a command that only looks until it shows what the page has."""
        self.unused.discard(('output', heading, index))
        self.wait_for(self.looks[heading][index], heading, machine or self.machines[0])

    def wait_for(self, look, heading, machine):
        end = time.monotonic() + OUTPUT_PATIENCE
        while True:
            real = machine.screen(*machine.as_login(look.command), TERM='dumb')
            if (is_shown := pages.shows(look.output, real)) or time.monotonic() > end:
                break
            time.sleep(0.5)
        self.note(machine, look.command, real)
        if not is_shown:
            self.mismatch(heading, look.output, real)

    def mismatch(self, heading, page, real):
        """The run continues, so that it finds all outdated outputs."""
        self.outdated.append(heading)
        print(f'FAIL under "{heading}" the page has\n{page}but the output is\n{real}', flush=True)

    def note(self, machine, command, output):
        self.transcript.write(f'[{time.strftime("%X")} machine {machine.number}]$ {command}\n{output}')
        return output


class Reader(PageReader):
    """Machine 9 is a node of the chain, and has the folder of `prodha setup`. `machines` are the living ones of the east."""

    def __init__(self, workspace, is_sole, is_strict=False):
        find_nspawn()
        super().__init__(workspace, lambda heading: heading not in (*pages.ONLY_FIRST_DAY, pages.OPEN_PORTS, pages.COPY, pages.COMPOSE))
        self.workspace, self.network, self.is_sole = workspace, Switch(workspace), is_sole
        nodeos = workspace.nodeos.resolve()
        self.package, self.shared = make_package(workspace)
        # As Spring's package.cmake has it.
        self.leap = make_nodeos_package(self.package.parent, 'leap')
        self.spring = make_nodeos_package(self.package.parent, 'antelope-spring', 'Conflicts: eosio, mandel, leap\n')
        self.shared += [nodeos.parent, *library_folders(nodeos)]
        self.results, self.is_strict = [], is_strict
        self.genesis = GENESIS.read_text()
        self.outside = self.machine(9, OUTSIDE)
        self.machines = [self.machine(1, PRODUCER), self.machine(2), self.machine(3)]
        self.west = []
        self.chain_advances()

    # MARK: Machines

    def machine(self, number, lines=FOLLOWER):
        machine = LoginMachine(self.workspace, number, self.network, self.shared)
        machine.identity = number
        machine.nodeos.add(lines)
        if lines == OUTSIDE:
            machine.nodeos.set('http-server-address', '0.0.0.0:8888')
        self.install(machine)
        return machine

    def install(self, machine):
        """The package, and a plain nodeos."""
        machine.install(self.package)
        machine.install_nodeos(self.genesis)
        if OUTSIDE in machine.nodeos.config:
            machine.open_ports(P2P_PORT)
        else:
            prepare(machine, pages.OPEN_PORTS)
            machine.slow_down_nodeos()

    def copy_archives(self, machines, region='east', ending='.tar'):
        for machine in machines:
            for archive in self.outside.path('prodha-setup').glob(f'{region}-{machine.identity}{ending}'):
                copy(self.outside, f'prodha-setup/{archive.name}', machine)

    @staticmethod
    def lose(machines):
        for machine in machines:
            machine.write('/etc/nodeos/replay', 'REPLAY=--replay-blockchain')
            machine.power_off()

    @staticmethod
    def bring_back(machines):
        for machine in machines:
            machine.power_on()
            machine.run('rm /etc/nodeos/replay')

    # MARK: What must come about

    @staticmethod
    def statuses(machine):
        return [peer.get('status') or {} for peer in machine.regions()[0].get('east', {}).get('peers', [])]

    def leader(self):
        identity = max(status['raft']['leader_id'] for status in self.statuses(self.machines[0]) if status)
        return next(machine for machine in self.machines if machine.identity == identity)

    def status_says(self, text, machine=None):
        machine = machine or self.machines[0]
        until(f'status says "{text}"', lambda: (text in (status := machine.run('prodha status', must=False)), status))

    def peers_are_well(self, machines=None):
        machines = machines or self.machines

        def look():
            seen = [status for status in self.statuses(machines[0]) if status]
            well = [status for status in seen if status['raft']['leader_id'] >= 0 and not status['peer'].get('joining')
                    and (status.get('nodeos') or {}).get('condition') == 'well']
            holds = len(well) == len(machines) and all(
                machine.unit_property(f'prodha@{machine.identity}', 'StatusText').startswith('ready') for machine in machines)
            return holds, holds or machines[0].run('prodha status', must=False)
        until('all peers vote, and their nodeos are well', look)

    def require_ready(self, machine):
        """On a busy computer, an election or a slow nodeos can change the state at any moment. A maintenance stays."""
        status = machine.run('prodha status', must=False)
        if 'in maintenance' in status or self.is_strict and not re.search(rf'^[* ] +{machine.identity} .* ready$', status, re.M):
            raise Failure(f'peer {machine.identity} is not ready\n{status}')

    def head_outside(self):
        return until('the node outside answers', lambda: (self.outside.nodeos.head(), ''))

    def chain_advances(self, machines=None):
        """The producer has made new blocks, and these machines have the same."""
        first = self.head_outside()

        def look():
            info = self.outside.nodeos.ask('chain/get_info')
            return info.get('head_block_num', 0) > first + 2 and info['head_block_producer'] == 'eosio', info
        until('the producer makes blocks', look)
        last = self.outside.nodeos.ask('chain/get_info')
        for machine in machines or self.machines:
            def has_it(machine=machine):
                found = machine.nodeos.ask('chain/get_block_info', {'block_num': last['head_block_num']})
                return found.get('id') == last['head_block_id'], found
            until(f'machine {machine.number} is on the same chain', has_it)

    def all_is_well(self):
        self.peers_are_well()
        self.chain_advances()

    def heights_signed_twice(self):
        blocks = set(re.findall(r'Received block (\w+)\S* #(\d+) @ \S+ signed by eosio', self.outside.unit_log('nodeos')))
        if not blocks:
            raise Failure('the log of the node outside names no block')
        return {int(height) for height, count in collections.Counter(height for _, height in blocks).items() if count > 1}

    def blocks_become_final(self):
        head = self.head_outside()
        until('new blocks become irreversible', lambda: (
            (info := self.outside.nodeos.ask('chain/get_info')).get('last_irreversible_block_num', 0) > head, info))

    # MARK: The pages

    def places(self, machine):
        first, others = self.machines[:1], self.machines[1:]
        return {
            'In the folder above prodha-setup': [self.outside],
            'On all machines of the new region': self.west,
            **dict.fromkeys(['On each machine', 'On all machines'], self.machines),
            **dict.fromkeys(['On the new machine', 'On the old machine', 'On that machine'], (machine,)),
            **dict.fromkeys(
                ['On one machine', 'On the producer', 'On the old producer', 'On the surviving machine',
                 'On the machine that kept its data'], first),
            **dict.fromkeys(
                ['On each other machine', 'On each machine that returns', 'On each machine that lost its data',
                 'On all machines of the other group'], others),
            # With three nodeos, the third machine takes the witness's place.
            'On the backup': others[:1], 'On the backup, left running': others[:1], 'On the witness': others[1:]}

    def has_finished(self, place, commands, machine):
        is_rolling = place == 'On each machine'
        if any(line.startswith('sudo prodha restart') for line in commands):
            # The reader waits for nothing else.
            self.require_ready(machine)
        elif is_rolling and any('systemctl restart' in line for line in commands):
            self.peers_are_well()

    @contextlib.contextmanager
    def runbook(self, name, may_sign_twice=False):
        """Slots count from the chain's last block before it to the last one after it."""
        def head():
            info = self.outside.nodeos.ask('chain/get_info')
            return slot_in(info['head_block_time']), info['head_block_num']
        self.commands, (slot, number), before = 0, head(), self.heights_signed_twice()
        self.transcript.write(f'\n=== {name}\n')
        yield
        if (heights := self.heights_signed_twice() - before) and not may_sign_twice:
            raise Failure(f'{name}: the node outside has seen two blocks at the heights {sorted(heights)}')
        last_slot, last_number = head()
        missed = last_slot - slot - (last_number - number) if last_number > number and 'reset' not in name else None
        self.results.append((name, self.commands, missed))
        print(f'ok   {name}: {self.commands} commands' + ('' if missed is None else f', {missed} slots missed'), flush=True)
