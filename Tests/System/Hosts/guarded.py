# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A group that guards real nodeos, on machines of its own, and an ordinary nodeos outside that sees what its failures cost."""
import calendar
import datetime
import http.client
import json
import os
import random
import signal
import socket
import statistics
import subprocess
import sys
import time

from machines import PATIENCE, PROJECT, Distance, Machine

sys.path.append(os.path.join(PROJECT, 'Benchmarks'))
import antelope  # noqa: E402
import chain  # noqa: E402
import cluster  # noqa: E402

# The site of the peer without a nodeos.
WITNESS = 'north'
NODEOS = os.path.join(PROJECT, 'Sources/Lab/Local/Nodeos')


def call(port, path, body=None, within=5):
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=within)
    try:
        connection.request('POST' if body is not None else 'GET', path, body)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())
    finally:
        connection.close()


def watch():
    """On the machine outside: each block once, as soon as its nodeos has it; again if another one takes its place."""
    seen, connection = {}, None
    while True:
        try:
            connection = connection or http.client.HTTPConnection('127.0.0.1', 8888, timeout=5)
            connection.request('POST', '/v1/chain/get_info', '{}')
            head = json.loads(connection.getresponse().read())
            number = head['head_block_num']
            for height in range(max(seen, default=2), number + 1):
                connection.request('POST', '/v1/chain/get_block', json.dumps({'block_num_or_id': height}))
                block = json.loads(connection.getresponse().read())
                if seen.get(height) != block['id']:
                    print(json.dumps([time.time(), height, block['id'], block['timestamp'],
                                      [t['trx']['id'] for t in block['transactions'] if isinstance(t['trx'], dict)]]), flush=True)
                    seen[height] = block['id']
        except (OSError, KeyError, ValueError, http.client.HTTPException):
            connection = None
        time.sleep(0.02)


def send(first):
    """On a machine with a nodeos: a transaction after the other, and the ids of those that were acknowledged."""
    number = first
    while True:
        number += 1
        try:
            info = call(8888, '/v1/chain/get_info', '{}')[1]
            chain_id, block = (bytes.fromhex(info[key]) for key in ('chain_id', 'last_irreversible_block_id'))
            body = antelope.new_account(chain_id, block, int(time.time()) + 60, number)[1]
            status, answer = call(9988, '/v1/chain/send_transaction', body, 10)
            if status == 202:
                print(json.dumps([time.time(), answer['transaction_id']]), flush=True)
        except (OSError, KeyError, ValueError, http.client.HTTPException):
            pass
        time.sleep(0.2)


def commit(count, far):
    """On the leader's machine, of a group without nodeos: the median times of a commit and of a connection to the witness, in ms."""
    class Here:
        ids, api, directory = [1], {1: 9988}, '.'
    client, times = cluster.Client(Here), []
    client.submitter = cluster.Submitter(timeout=5)
    for _ in range(count):
        start = time.perf_counter()
        client.commit()
        times.append(1000 * (time.perf_counter() - start))
    trips = []
    for _ in range(100):
        start = time.perf_counter()
        socket.create_connection((far, 8988)).close()
        trips.append(1000 * (time.perf_counter() - start))
    print(json.dumps([statistics.median(times), statistics.median(trips)]))


def configure(machine, identity, sites, settings, has_nodeos, members, has_rival):
    """`members`: how many the group begins with. One that joins names itself beside them."""
    address = '10.231.77.{}:{}'.format
    peers = [*range(1, members + 1), *([identity] if identity > members else [])]
    configuration = {
        'region': 'home', 'self': identity, 'is_active_raft_cluster': True, 'leader_election_quorum_size': len(peers) // 2 + 1, 'joins': identity > members,
        'peers': [{'id': i, 'address': address(i, 8988), 'site': sites[i - 1], 'witness': sites[i - 1] == WITNESS}
                  for i in peers], **settings}
    if has_nodeos and sites[identity - 1] != WITNESS:
        key = os.path.join(machine.folder, 'key')
        with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), 'w') as out:
            out.write(antelope.PRIVATE + '\n')
        configuration['nodeos'] = {
            'http': 'http://127.0.0.1:8888',
            'p2p': {'node': '127.0.0.1:9877', 'listen': '0.0.0.0:9876',
                    'peers': [address(i, 9876) for i in peers if i != identity and sites[i - 1] != WITNESS]},
            'signer': {'public_key': antelope.PUBLIC, 'key_file': key}}
        if has_rival:
            configuration['nodeos']['producers'] = ['eosio']
    with open(f'{machine.etc}/prodha/group.yaml', 'w') as out:
        json.dump(configuration, out)


def start_nodeos(machine, program, listen, lines, producer='eosio'):
    file = os.path.join(machine.folder, 'config.ini')
    with open(os.path.join(NODEOS, 'config.ini')) as source, open(file, 'w') as out:
        out.write(source.read().replace('producer-name = eosio', f'producer-name = {producer}') + '\n'.join(
            ['http-server-address = 127.0.0.1:8888', f'p2p-listen-endpoint = {listen}', *lines]) + '\n')
    machine.start_nodeos(program, file)


class Group:
    """`sites` has the site of each machine, of which the first `members` are a group; `distance` is the round trip between two sites, in
    ms. With `has_rival` the nodeos outside is a second producer. `savanna` needs Spring."""

    def __init__(self, folder, sites, nodeos, distance=0, settings=None, members=None, has_rival=False, savanna=False):
        os.mkdir(folder)
        self.sites, self.names, self.nodeos = sites, sorted(set(sites)), nodeos
        network = self.network = Distance(distance / 2000)
        self.machines = [Machine(i, folder, network, self.names.index(site)) for i, site in enumerate(sites, 1)]
        self.guarded = [machine for machine, site in zip(self.machines, sites) if site != WITNESS]
        self.outside = Machine(len(sites) + 1, folder, network, len(self.names))
        network.start()
        self.helpers = []
        self.members, self.settings = members or len(sites), settings or {}
        self.has_rival, self.savanna = has_rival, savanna

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.remove()
            raise
        return self

    def __exit__(self, *_):
        self.remove()

    def start(self):
        for machine in self.machines[:self.members]:
            self.serve(machine)
        if not self.nodeos:
            return
        lines = [f'p2p-peer-address = {machine.address}:9876' for machine in self.guarded]
        lines.append(f'signature-provider = {antelope.PUBLIC}=KEY:{antelope.PRIVATE}')
        start_nodeos(self.outside, self.nodeos, '0.0.0.0:9876', lines, chain.RIVAL)
        self.helpers.append(self.help(self.outside, 'watch'))
        self.until('blocks come', lambda: (len(self.read(self.outside, 'watch')) > 5, self.status()))
        if self.savanna:
            chain.begin_savanna(self)
        if self.has_rival:
            chain.add_rival(self)

    def serve(self, machine):
        identity = machine.identity = self.machines.index(machine) + 1
        configure(machine, identity, self.sites, self.settings, self.nodeos, self.members, self.has_rival)
        if self.nodeos and machine in self.guarded:
            providers = [f'{antelope.PUBLIC}=KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest']
            if self.savanna:
                providers.append('=KEY:'.join(chain.FINALIZERS[identity - 1]))
            start_nodeos(machine, self.nodeos, '127.0.0.1:9877', [f'signature-provider = {provider}' for provider in providers])
            self.helpers.append(self.help(machine, 'send'))
        machine.start()

    def help(self, machine, what):
        out = open(os.path.join(machine.folder, what), 'w')
        return subprocess.Popen(['ip', 'netns', 'exec', machine.space, sys.executable, __file__, what, str(machine.number)],
                                stdout=out, stderr=open(os.path.join(machine.folder, what + '.err'), 'w'), start_new_session=True)

    def read(self, machine, what):
        with open(os.path.join(machine.folder, what)) as lines:
            return [json.loads(line) for line in lines if line.endswith('\n')]

    def status(self):
        """As the last peer that answers has it."""
        for machine in reversed(self.machines):
            if machine.process and machine.process.poll() is None and not machine.is_frozen:
                break
        code, text = machine.prodha('status', '-o', 'json', '--timeout', '2s')
        try:
            return json.loads(text)['regions'][0]
        except (ValueError, KeyError):
            return {'verdict': f'exit {code}: {text[:500]}'}

    def is_well(self):
        status = self.status()
        return status.get('verdict') == 'well' and (
            self.members < len(self.sites) or all(s['expendable'] for s in status['sites'] if len(self.names) > 1)) and all(
            ((peer['status'] or {}).get('nodeos') or {'condition': 'well'})['condition'] == 'well' for peer in status['peers']), status

    def until(self, what, look):
        end = time.monotonic() + PATIENCE
        while True:
            holds, facts = look()
            if holds:
                return facts
            if time.monotonic() > end:
                raise SystemExit(f'FAIL {what}: {json.dumps(facts)[:3000]}')
            time.sleep(0.2)

    def blocks_since(self, moment):
        return [block for block in self.read(self.outside, 'watch') if block[0] > moment]

    def round(self, what, act, undo=lambda: None):
        """The slots that it cost, and the longest time without a block outside."""
        self.until('the group is well', self.is_well)
        # At any moment of a slot; beside a rival, in the first four seconds of the group's turn, which begins every twelve.
        time.sleep(1 + ((random.uniform(-0.5, 3.5) - time.time() - 1) % 12 if self.has_rival else random.uniform(0, 0.5)))
        begun = time.time()
        act()
        # A planned act ends between two turns, and shows its cost in the next one.
        end = time.time() + (7 if self.has_rival and time.time() > begun + 1 else 2)
        self.until('blocks go on', lambda: (len(self.blocks_since(end)) > 2, what))
        undo()
        blocks = self.blocks_since(begun - 1)
        times = [block[0] for block in blocks]
        silence = max(b - a for a, b in zip(times, times[1:]))
        slots = [slot(block[3]) for block in blocks]
        missed = sum(b - a - 1 for a, b in zip(slots, slots[1:]) if b > a)
        print(f'{what}: {missed} slots, {silence:.2f} s', flush=True)
        self.story = (begun, times[max(range(1, len(times)), key=lambda at: times[at] - times[at - 1])])
        return missed, silence

    def tell(self, begun, end):
        """What all peers logged from an event to the next block outside, with the time since the event."""
        lines = []
        for machine in self.machines:
            with open(os.path.join(machine.folder, 'log')) as log:
                for line in log:
                    stamp, _, text = line.partition(' ')
                    try:
                        at = datetime.datetime.fromisoformat(stamp.replace('Z', '+00:00')).timestamp()
                    except ValueError:
                        continue
                    if begun - 0.05 <= at <= end + 0.05:
                        lines.append((at - begun, f'peer {machine.identity}', text.split(' peer=home')[0].strip()))
        lines.append((end - begun, 'outside', 'the next block'))
        for at, who, text in sorted(lines):
            print(f'  {1000 * at:6.0f} ms  {who:8} {text[:150]}')

    def leader(self):
        status = self.until('somebody leads', lambda: (lambda s: (s.get('leader_id'), s))(self.status()))
        return self.machines[status['leader_id'] - 1]

    def check(self):
        """Of what was acknowledged nothing is lost, and nothing was ever replaced outside."""
        acknowledged = [line for machine in self.guarded if machine.process for line in self.read(machine, 'send')]
        # The outside node may lag, for example after a member that fed it has ended.
        end = time.time()
        self.until('a block made after the last acknowledgement is outside', lambda: (
            any(slot(block[3]) / 2 > end + 2 for block in self.read(self.outside, 'watch')), end))
        blocks = self.read(self.outside, 'watch')
        heights = {}
        for _, height, identity, _, _ in blocks:
            heights.setdefault(height, set()).add(identity)
        forks = {height: ids for height, ids in heights.items() if len(ids) > 1}
        there = {transaction for block in blocks for transaction in block[4]}
        lost = [line for line in acknowledged if line[1] not in there]
        print(f'{len(heights)} blocks and {len(acknowledged)} acknowledged transactions: {len(forks)} forks outside, {len(lost)} lost')
        if forks or lost or not acknowledged:
            raise SystemExit(f'FAIL {forks} {lost[:20]}')

    def commit_times(self, count):
        """The median times of a commit and of a connection to the last peer, in ms."""
        self.until('somebody may produce', lambda: (lambda s: (s.get('producers'), s))(self.status()))
        done = subprocess.run(['ip', 'netns', 'exec', self.leader().space, sys.executable, __file__, 'commit', str(count),
                               self.machines[-1].address], stdout=subprocess.PIPE, text=True, check=True)
        return json.loads(done.stdout)

    def remove(self):
        for process in self.helpers:
            os.killpg(process.pid, signal.SIGKILL)
        for machine in [*self.machines, self.outside]:
            machine.remove()
        self.network.remove()


def slot(timestamp):
    whole, part = timestamp.split('.')
    return int(calendar.timegm(time.strptime(whole, '%Y-%m-%dT%H:%M:%S')) * 2) + (part >= '500')


def figures(what, rounds):
    if rounds:
        missed, silence = zip(*rounds)
        spread = ', '.join(f'{n} in {missed.count(n)}' for n in sorted(set(missed)))
        print(f'{what}, {len(rounds)} rounds: slots missed: {spread}; silence median {statistics.median(silence):.2f} s, '
              f'longest {max(silence):.2f} s')


if __name__ == '__main__':
    if sys.argv[1] == 'watch':
        watch()
    elif sys.argv[1] == 'send':
        send(int(sys.argv[2]) * 100_000_000 + int(time.time()) % 10_000_000)
    else:
        commit(int(sys.argv[2]), sys.argv[3])
