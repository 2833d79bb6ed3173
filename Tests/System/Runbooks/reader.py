# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The machines of a chain, and a reader who types the commands of the pages on them."""
import collections
import contextlib
import datetime
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import antelope
import chain
import pages
from containers import Container, until
from machines import PRODHA

PROJECT = Path(__file__).resolve().parents[3]
PAGES = ('take-over.md', 'runbooks.md', 'members.md', 'survivor.md')
# Seconds until a page's output must have appeared.
OUTPUT_PATIENCE = 60
UNIT = '''[Service]
User=nodeos
StateDirectory=nodeos
ExecStart={nodeos} --config-dir /etc/nodeos --data-dir /var/lib/nodeos --genesis-json /etc/nodeos/genesis.json $REPLAY
EnvironmentFile=-/etc/nodeos/replay
[Install]
WantedBy=multi-user.target
'''
FOLLOWER = '''plugin = eosio::chain_api_plugin
plugin = eosio::producer_api_plugin
p2p-listen-endpoint = 0.0.0.0:9876
p2p-max-nodes-per-host = 8
connection-cleanup-period = 2
http-max-response-time-ms = 5000
max-transaction-time = 450
read-only-threads = 0
chain-state-db-size-mb = 128
chain-state-db-guard-size-mb = 16
resource-monitor-not-shutdown-on-threshold-exceeded = true
'''
SIGNING = f'enable-stale-production = true\nsignature-provider = {antelope.PUBLIC}=KEY:{antelope.PRIVATE}\n'
INSIDE = 'http-server-address = 127.0.0.1:8888\np2p-peer-address = 10.0.0.9:9876\n'
PRODUCER = FOLLOWER + INSIDE + SIGNING + 'producer-name = eosio\n'
OUTSIDE = FOLLOWER + SIGNING + (
    f'producer-name = {chain.RIVAL}\nhttp-server-address = 0.0.0.0:8888\nhttp-validate-host = false\n')


def make_package(folder):
    subprocess.run(
        ['make', '-s', '-C', PROJECT, 'deb', f'PROGRAM={PRODHA}', f'PACKAGE_PLACE={folder}',
         'PACKAGE_PACKAGES=debhelper fakeroot'],
        env={**os.environ, 'DPKG_DEB_COMPRESSOR_TYPE': 'none'}, check=True, capture_output=True)
    return next(folder.glob('prodha_*.deb'))


def make_nodeos_package(folder):
    """Stands for a new version: prodha sees only that nodeos stops and starts."""
    (folder / 'next/DEBIAN').mkdir(parents=True)
    (folder / 'next/DEBIAN/control').write_text(
        'Package: nodeos-next\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: empty\n')
    subprocess.run(['dpkg-deb', '--build', folder / 'next', folder / 'next.deb'], check=True, capture_output=True)
    return folder / 'next.deb'


def library_folders(program):
    """Those outside the system, which a build needs that is not static."""
    listing = subprocess.run(['ldd', program], capture_output=True, text=True).stdout
    return {os.path.dirname(os.path.normpath(path)) for path in re.findall(r'=> (/\S+)', listing) if not path.startswith(('/usr/', '/lib'))}


class Reader:
    """Machine 9 is a node of the chain, and has the folder of `prodha setup`. `machines` are the living ones of the east."""

    def __init__(self, folder, stack, nodeos, is_sole):
        self.folder, self.stack, self.nodeos, self.is_sole = folder, stack, os.path.realpath(nodeos), is_sole
        share = folder / 'share'
        share.mkdir()
        given = os.environ.get('PRODHA_PACKAGE')
        self.package = shutil.copy(given, share) if given else make_package(share)
        self.upgrade = make_nodeos_package(share)
        self.shared = [str(share), os.path.dirname(self.nodeos), *library_folders(self.nodeos)]
        self.shared += [] if given else library_folders(PRODHA)
        self.blocks, self.looks = pages.read(*PAGES)
        self.unused = {('commands', heading, index) for heading, found in self.blocks.items() for index in range(len(found))}
        self.unused |= {('output', heading, index) for heading, found in self.looks.items() for index in range(len(found))}
        self.results, self.commands, self.waiting, self.outdated = [], 0, None, []
        self.transcript = stack.enter_context(open(folder / 'transcript.txt', 'w', buffering=1))
        self.genesis = (PROJECT / 'Sources/Lab/Local/Nodeos/genesis.json').read_text()
        self.outside = self.machine(9, OUTSIDE)
        self.machines = [self.machine(1, PRODUCER), self.machine(2), self.machine(3)]
        self.west = []
        self.chain_advances()

    # MARK: Machines

    def machine(self, number, config=FOLLOWER + INSIDE):
        machine = Container(number, self.folder, self.shared)
        machine.identity = number
        self.stack.callback(machine.remove)
        self.install(machine, config)
        return machine

    def install(self, machine, config=FOLLOWER + INSIDE):
        """The package, and a plain nodeos."""
        machine.power_on()
        machine.run(f'dpkg -i {self.package}; useradd -r nodeos; install -d -o nodeos /etc/nodeos')
        machine.write('/etc/nodeos/genesis.json', self.genesis)
        machine.write('/etc/nodeos/config.ini', config)
        machine.write('/etc/systemd/system/nodeos.service', UNIT.format(nodeos=self.nodeos))
        machine.run('systemctl daemon-reload; systemctl enable --now nodeos')

    def copy_archives(self, machines, region='east', ending='.tar'):
        for machine in machines:
            for archive in (self.outside.home / 'prodha-setup').glob(f'{region}-{machine.identity}{ending}'):
                shutil.copy(archive, machine.home)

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

    until = staticmethod(until)

    @staticmethod
    def statuses(machine):
        with contextlib.suppress(ValueError, StopIteration, KeyError):
            regions = json.loads(machine.run('prodha status -o json 2> /dev/null', must=False))['regions']
            return [peer.get('status') or {} for peer in next(r for r in regions if r['name'] == 'east')['peers']]
        return []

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
            unit = 'systemctl show --value -p StatusText prodha@$N'
            holds = len(well) == len(machines) and all(
                machine.run(unit, N=str(machine.identity)).startswith('ready') for machine in machines)
            return holds, holds or machines[0].run('prodha status', must=False)
        until('all peers vote, and their nodeos are well', look)

    def chain_advances(self, machines=None):
        """The producer has made new blocks, and these machines have the same."""
        first = self.outside.block()

        def look():
            info = self.outside.ask('chain/get_info')
            return info.get('head_block_num', 0) > first + 2 and info['head_block_producer'] == 'eosio', info
        until('the producer makes blocks', look)
        last = self.outside.ask('chain/get_info')
        for machine in machines or self.machines:
            def has_it(machine=machine):
                found = machine.ask('chain/get_block_info', {'block_num': last['head_block_num']})
                return found.get('id') == last['head_block_id'], found
            until(f'machine {machine.number} is on the same chain', has_it)

    def all_is_well(self):
        self.peers_are_well()
        self.chain_advances()

    def heights_signed_twice(self):
        blocks = set(re.findall(r'Received block (\w+)\S* #(\d+) @ \S+ signed by eosio', self.outside.nodeos_log()))
        if not blocks:
            raise SystemExit('FAIL the log of the node outside names no block')
        return {int(height) for height, count in collections.Counter(height for _, height in blocks).items() if count > 1}

    def blocks_become_final(self):
        head = self.outside.block()
        until('new blocks become irreversible', lambda: (
            (info := self.outside.ask('chain/get_info')).get('last_irreversible_block_num', 0) > head, info))

    # MARK: The pages

    def follow(self, heading, index=0, machine=None, **variables):
        """Runs a block of commands, and returns their outputs. `machine` is the one that the runbook is about."""
        first, others = self.machines[:1], self.machines[1:]
        places = {
            'In the folder above prodha-setup': [self.outside], 'On all machines of the new region': self.west,
            **dict.fromkeys(['On each machine', 'On each machine of the old region', 'On all machines'], self.machines),
            **dict.fromkeys(['On the new machine', 'On the old machine', 'On that machine'], (machine,)),
            **dict.fromkeys(
                ['On one machine', 'On the old producer', 'On the surviving machine', 'On the machine that kept its data'], first),
            **dict.fromkeys(
                ['On each other machine', 'On each machine that returns', 'On each machine that lost its data',
                 'On all machines of the other group'], others),
            'On one other machine, left running': others[:1]}
        self.unused.discard(('commands', heading, index))
        block, outputs = self.blocks[heading][index], []
        for place, commands in block.parts:
            for host in places[place]:
                for command in commands:
                    self.commands += len(command.splitlines())
                    process = host.start(command, N=str(host.identity), **variables)
                    if place.endswith('left running'):
                        self.waiting = host, process
                        return []
                    outputs.append(self.note(host, command, host.finish(process)))
                is_rolling = place in ('On each machine', 'On each machine of the old region')
                if is_rolling and any(re.search('restart|start nodeos', line) for line in commands):
                    self.peers_are_well()
        self.compare(heading, index, outputs)
        return outputs

    def compare(self, heading, index, outputs):
        for page in self.blocks[heading][index].outputs:
            if not any(pages.shows(page, output) for output in outputs):
                self.mismatch(heading, page, ''.join(outputs))

    def see(self, heading, index=0, machine=None):
        """Repeats a command that only looks until it shows what the page has."""
        self.unused.discard(('output', heading, index))
        look, machine = self.looks[heading][index], machine or self.machines[0]
        end = time.monotonic() + OUTPUT_PATIENCE
        while not (is_shown := pages.shows(look.output, real := machine.screen(look.command))) and time.monotonic() < end:
            time.sleep(0.5)
        self.note(machine, look.command, real)
        if not is_shown:
            self.mismatch(heading, look.output, real)

    def mismatch(self, heading, page, real):
        """The run goes on, so that it finds all outdated outputs."""
        self.outdated.append(heading)
        print(f'FAIL under "{heading}" the page has\n{page}but the output is\n{real}', flush=True)

    def note(self, machine, command, output):
        self.transcript.write(f'[{time.strftime("%X")} machine {machine.number}]$ {command}\n{output}')
        return output

    @contextlib.contextmanager
    def runbook(self, name, may_sign_twice=False):
        """Slots count from the chain's last block before it to the last one after it."""
        def head():
            info = self.outside.ask('chain/get_info')
            seconds = datetime.datetime.fromisoformat(info['head_block_time'] + '+00:00').timestamp()
            return round(seconds * 2), info['head_block_num']
        self.commands, (slot, number), before = 0, head(), self.heights_signed_twice()
        self.transcript.write(f'\n=== {name}\n')
        yield
        if (heights := self.heights_signed_twice() - before) and not may_sign_twice:
            raise SystemExit(f'FAIL {name}: the node outside has seen two blocks at the heights {sorted(heights)}')
        last_slot, last_number = head()
        missed = last_slot - slot - (last_number - number) if last_number > number and 'reset' not in name else None
        self.results.append((name, self.commands, missed))
        print(f'ok   {name}: {self.commands} commands' + ('' if missed is None else f', {missed} slots missed'), flush=True)
