# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Machines as network namespaces, each with an address and an /etc/prodha of its own, and what joins them."""
import contextlib
import ctypes
import fcntl
import heapq
import json
import multiprocessing
import os
import selectors
import shutil
import signal
import struct
import subprocess
import tempfile
import time

PROJECT = os.path.abspath(os.path.join(__file__, '../../../..'))
PRODHA = os.path.abspath(os.environ.get('PRODHA', os.path.join(PROJECT, '.build/debug/prodha')))
# Seconds, for whatever must come about.
PATIENCE = 60
NAME = f'prodha{os.getpid()}'


def ip(*arguments):
    subprocess.run(['ip', *arguments], check=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def enter(namespace):
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
        raise OSError(ctypes.get_errno(), 'setns')


class Bridge:
    """All machines beside each other."""

    def __init__(self):
        self.name = f'pb{os.getpid()}'
        ip('link', 'add', self.name, 'type', 'bridge')
        ip('link', 'set', self.name, 'up')

    def connect(self, machine):
        cable = f'pv{os.getpid()}-{machine.number}'
        ip('link', 'add', cable, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', machine.space)
        ip('link', 'set', cable, 'master', self.name, 'up')

    def remove(self):
        subprocess.run(['ip', 'link', 'del', self.name], stderr=subprocess.DEVNULL)


class Distance:
    """Machines in several sites. What passes between two sites takes its time; what leaves or enters a lost site disappears."""
    TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454ca, 0x1002

    def __init__(self, one_way):
        self.one_way, self.ports, self.process = one_way, [], None
        # A bit for each site.
        self.lost = multiprocessing.Value('L', 0, lock=False)

    def connect(self, machine):
        # The card belongs to the namespace in which it is made; its other end can be used from anywhere.
        with open('/proc/self/ns/net') as here, open(f'/run/netns/{machine.space}') as there:
            enter(there)
            try:
                port = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
                fcntl.ioctl(port, self.TUNSETIFF, struct.pack('16sH', b'eth0', self.TAP_WITHOUT_HEADER))
            finally:
                enter(here)
        self.ports.append((port, machine.site))

    def start(self):
        self.process = multiprocessing.Process(target=self.carry, daemon=True)
        self.process.start()

    def carry(self):
        known, waiting, count = {}, [], 0
        selector = selectors.DefaultSelector()
        for place, (port, _) in enumerate(self.ports):
            selector.register(port, selectors.EVENT_READ, place)
        while True:
            wait = max(waiting[0][0] - time.monotonic(), 0) if waiting else None
            for key, _ in selector.select(wait):
                try:
                    frame = os.read(key.fd, 65536)
                except BlockingIOError:
                    continue
                known[frame[6:12]] = key.data
                to = known.get(frame[:6])
                for place in range(len(self.ports)) if to is None else [to]:
                    if place != key.data and self.is_open(place, key.data):
                        far = self.ports[place][1] != self.ports[key.data][1]
                        count += 1
                        heapq.heappush(
                            waiting, (time.monotonic() + (self.one_way if far else 0), count, place, key.data, frame))
            while waiting and waiting[0][0] <= time.monotonic():
                _, _, place, source, frame = heapq.heappop(waiting)
                if self.is_open(place, source):
                    try:
                        os.write(self.ports[place][0], frame)
                    except OSError:
                        pass

    def is_open(self, a, b):
        a, b = self.ports[a][1], self.ports[b][1]
        return a == b or not self.lost.value & (1 << a | 1 << b)

    def lose(self, site):
        self.lost.value |= 1 << site

    def find(self, site):
        self.lost.value &= ~(1 << site)

    def remove(self):
        if self.process:
            self.process.kill()


def find_nodeos():
    if os.environ.get('PRODHA_NODEOS'):
        return os.environ['PRODHA_NODEOS']
    done = subprocess.run([os.path.join(PROJECT, 'Tests/System/Nodeos/get-nodeos')], stdout=subprocess.PIPE, text=True)
    return done.stdout.strip() if done.returncode == 0 else None


class Machine:
    """`ip netns exec` shows what is in /etc/netns/NAME as /etc."""

    def __init__(self, number, folder, network, site=0):
        self.site = site
        self.number, self.space, self.address = number, f'{NAME}-{number}', f'10.231.77.{number}'
        self.folder = os.path.join(folder, str(number))
        self.etc = f'/etc/netns/{self.space}'
        self.process = self.nodeos = None
        self.is_frozen = False
        os.mkdir(self.folder)
        os.makedirs(f'{self.etc}/prodha')
        ip('netns', 'add', self.space)
        network.connect(self)
        for words in (['addr', 'add', f'{self.address}/24', 'dev', 'eth0'], ['link', 'set', 'eth0', 'up'],
                      ['link', 'set', 'lo', 'up']):
            ip('-n', self.space, *words)

    def command(self, *words):
        return ['ip', 'netns', 'exec', self.space, PRODHA, *words]

    def install(self, archive, identity):
        """As the README has it: the archive of `prodha setup`, and the unit's command line."""
        self.stop()
        shutil.rmtree(os.path.join(self.folder, 'state'), ignore_errors=True)
        for name in os.listdir(f'{self.etc}/prodha'):
            path = f'{self.etc}/prodha/{name}'
            shutil.rmtree(path) if os.path.isdir(path) else os.remove(path)
        subprocess.run(['tar', '-xkf', archive, '-C', f'{self.etc}/prodha'], check=True)
        self.identity = identity
        self.start()

    def start(self):
        with open(os.path.join(self.folder, 'log'), 'a') as log:
            self.process = subprocess.Popen(
                self.command('run', '--self', str(self.identity)), stdout=log, stderr=log, start_new_session=True,
                cwd=self.folder, env={**os.environ, 'STATE_DIRECTORY': os.path.join(self.folder, 'state')})

    def start_nodeos(self, program, config=None, *more):
        """With this file, else the one that setup made."""
        folder = os.path.join(self.folder, 'nodeos')
        os.makedirs(folder, exist_ok=True)
        shutil.copy(config or f'{self.etc}/prodha/nodeos.ini', f'{folder}/config.ini')
        new = [] if os.path.exists(f'{folder}/data') else ['--genesis-json', os.path.join(PROJECT, 'Sources/Lab/Local/Nodeos/genesis.json')]
        with open(os.path.join(self.folder, 'nodeos.log'), 'a') as log:
            self.nodeos = subprocess.Popen(
                ['ip', 'netns', 'exec', self.space, program, '--config-dir', folder, '--data-dir', f'{folder}/data', *new, *more],
                stdout=log, stderr=log, start_new_session=True)

    def ask(self, route, body=None, port=8888):
        """What nodeos answers below /v1, or prodha at its port; empty without an answer."""
        done = subprocess.run(
            ['ip', 'netns', 'exec', self.space, 'curl', '-s', '-m', str(PATIENCE), '-d', '@-', f'http://127.0.0.1:{port}/v1/{route}'],
            input=body if isinstance(body, bytes) else json.dumps(body or {}).encode(), stdout=subprocess.PIPE)
        return json.loads(done.stdout or '{}')

    def block(self, number=None):
        """The id of nodeos's block at that height, or its head as a number; None without an answer."""
        if number is None:
            return self.ask('chain/get_info').get('head_block_num')
        return self.ask('chain/get_block', {'block_num_or_id': number}).get('id')

    def let_produce(self):
        """The two lines of the README."""
        subprocess.run(['sed', '-i', 's/^is_active_raft_cluster: false/is_active_raft_cluster: true/',
                        f'{self.etc}/prodha/group.yaml'], check=True)
        self.process.send_signal(signal.SIGHUP)

    def prodha(self, *words, given=None):
        done = subprocess.run(self.command(*words), text=True, cwd=self.folder, input=given, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=PATIENCE * 2)
        return done.returncode, done.stdout

    def stop(self):
        for process in (self.process, self.nodeos):
            if process and process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

    def remove(self):
        self.stop()
        subprocess.run(['ip', 'netns', 'del', self.space], stderr=subprocess.DEVNULL)
        shutil.rmtree(self.etc, ignore_errors=True)


@contextlib.contextmanager
def workshop():
    """A folder for a test with real nodeos, and their program. Ends the test where the machine cannot run it."""
    nodeos = find_nodeos()
    if os.geteuid() != 0 or not shutil.which('ip') or not os.path.exists('/dev/net/tun') or not nodeos:
        print('left out: needs root, iproute2, /dev/net/tun and a nodeos\n0 passed, 0 failed')
        raise SystemExit(0)
    folder = tempfile.mkdtemp(prefix='prodha-hosts-')
    # Something for the machines' own folders to be shown in the place of.
    had_folder = os.path.isdir('/etc/prodha')
    os.makedirs('/etc/prodha', exist_ok=True)
    try:
        yield folder, nodeos
    finally:
        if not had_folder:
            os.rmdir('/etc/prodha')
        if os.environ.get('PRODHA_KEEP') == '1':
            print(folder)
        else:
            shutil.rmtree(folder, ignore_errors=True)
