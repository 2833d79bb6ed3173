#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""How fast a group serves reads, transactions and the queue, each beside a plain nodeos in the same run. Needs root and rabbitmq-server.

Starts a sole producer from the files of `prodha setup`: one region with a plain API, or with --tls two regions, whose API has TLS. The
control of a read is the follower's own nodeos. That of a transaction is a plain producer with as many nodeos as the group has.

With haproxy installed, further rows have it in the place of the peers.

Prints a Markdown table with the medians of the rounds, all their refusals and their highest peak.
The CPU times are those of the busiest peer and the busiest nodeos, for one successful request.
"""
import argparse
import contextlib
import itertools
import json
import os
import resource
import shutil
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from client_paths import proxy
from client_paths.deployment import Deployment, target
from client_paths.large_blocks import fill
from client_paths.load import Load, Target, pipelined, run
from client_paths.publisher import publish
from client_paths.table import HEADING, Round, line
from harness import antelope, usage
from harness.machine import Machine
from harness.nodeos import Nodeos
from harness.results import require, say
from harness.waiting import until
from harness.workspace import LOOPBACK, Workspace, program

FEW, MANY = 16, 1000
SIZES = {'small': 8, 'large': 100_000}
# Transactions are signed before the run, for at most these rates.
MOST_RATES = {'small': 5000, 'large': 40}
PROXY_PORT = 7000
ACCOUNTS = [antelope.account(number) for number in range(100)]


def signed(node: Nodeos, size: str, count: int) -> list[tuple[str, bytes]]:
    reference, expiration = node.reference(), int(time.time()) + 600
    return [antelope.transaction(*reference, expiration, [('fill', os.urandom(SIZES[size]))], reuses_nonce=True) for _ in range(count)]


def misplaced(node: Nodeos, ids: list[str], first_block: int) -> int:
    """How many of these transactions the chain has directly after a later one."""
    places = {transaction: place for place, transaction in enumerate(ids)}
    blocks = map(node.block, range(first_block, node.head() + 1))
    found = [places[entry['trx']['id']] for block in blocks for entry in block['transactions'] if entry['trx']['id'] in places]
    require('the chain has all transactions', len(found) == len(ids), f'{len(found)} of {len(ids)}')
    return sum(before > after for before, after in itertools.pairwise(found))


class Benchmark:
    def __init__(self, deployment: Deployment, seconds: float) -> None:
        self.deployment, self.seconds = deployment, seconds
        self.cpu, self.peak = (0.0, 0.0), 0.0
        # Of the present row, by the name of each line. A name that states another outcome gets a line of its own.
        self.results: defaultdict[str, list[Round]] = defaultdict(list)
        # By how many MB the leader had grown when it had all large messages, and how many messages waited then.
        self.growth = (0.0, 0)
        node = self.node()
        node.push('the accounts exist', [antelope.account_action(name) for name in ACCOUNTS])
        self.large_block = deployment.peer('leader').request('/v1/chain/send_transaction', signed(node, 'large', 1)[0][1])[1]['block_num']
        node.wait_for_blocks(4)

    def node(self) -> Nodeos:
        return self.deployment.peer('leader').nodeos

    def metered(self) -> contextlib.AbstractContextManager[None]:
        peers = self.deployment.peers
        return self.meter([peer.pid for peer in peers], [peer.nodeos.pid for peer in peers if not peer.is_witness])

    @contextlib.contextmanager
    def meter(self, peers: list[int], nodes: list[int]) -> Iterator[None]:
        for pid in peers:
            Path(f'/proc/{pid}/clear_refs').write_text('5')
        before = {pid: usage.cpu_seconds(pid) for pid in peers + nodes}
        yield
        spent = {pid: usage.cpu_seconds(pid) - seconds for pid, seconds in before.items()}
        self.cpu = (max(spent[pid] for pid in peers), max(spent[pid] for pid in nodes))
        self.peak = max(usage.megabytes(pid, 'VmHWM') for pid in peers)

    def report(self, name: str, rate: float, control: float, count: int, load: Load | None = None) -> None:
        """`count` has all requests that the last `meter` has seen."""
        peer_ms, nodeos_ms = (1000 * seconds / max(count, 1) for seconds in self.cpu)
        result = Round(rate, control, refusals=load.refusals if load else 0, peer_ms=peer_ms, nodeos_ms=nodeos_ms, peak_mb=self.peak)
        if load and len(load.latencies) > 1:
            percentiles = statistics.quantiles(load.latencies, n=100, method='inclusive')
            result.median_ms, result.slow_ms = 1000 * percentiles[49], 1000 * percentiles[98]
        if load and load.refusals:
            say(f'the first refusal: {load.first_refusal!r}')
        self.results[name].append(result)

    # Loads

    def reads(self, at: Target, call: str, clients: int) -> Load:
        bodies: dict[str, list[dict[str, object]]] = {
            'get_info': [{}], 'get_account': [{'account_name': name} for name in ACCOUNTS], 'get_block': [{'block_num_or_id': self.large_block}]}
        return Load(at, itertools.cycle([at.request(call, json.dumps(body).encode()) for body in bodies[call]]), clients)

    def transactions(self, at: Target, node: Nodeos, size: str, clients: int) -> Load:
        bodies = signed(node, size, int(MOST_RATES[size] * self.seconds))
        return Load(at, iter([at.request('send_transaction', body) for _, body in bodies]), clients)

    def plain_transactions(self, size: str, clients: int) -> Load:
        return self.transactions(target(self.deployment.plain), self.deployment.plain, size, clients)

    def rate(self, load: Load) -> float:
        run([load], self.seconds)
        require('the plain nodeos answers', load.rate, load.first_refusal)
        return load.rate

    def compare(self, name: str, load: Load, control: Load) -> None:
        plain = self.rate(control)
        run([load], self.seconds, self.metered())
        self.report(name, load.rate, plain, len(load.latencies), load)

    # Rows

    def read_row(self, call: str, role: str, clients: int, has_token: bool, name: str) -> None:
        control = target(self.deployment.peer('standby' if role == 'standby' else 'follower').nodeos)
        self.compare(name, self.reads(self.deployment.api(role, has_token), call, clients), self.reads(control, call, clients))

    def transaction_row(self, size: str, role: str, clients: int, name: str) -> None:
        self.compare(name, self.transactions(self.deployment.api(role), self.node(), size, clients), self.plain_transactions(size, clients))

    def proxy_row(self, node: Nodeos, machines: list[Machine], load: Callable[[Target], Load], name: str) -> None:
        """A proxy on each machine passes the requests to the one before it, and the first to `node`."""
        plain, server, hops = self.rate(load(target(node))), (LOOPBACK, node.http), []
        for machine in machines:
            hops.append(proxy.Proxy(machine, machine.port(PROXY_PORT), server))
            server = (machine.address, hops[-1].target.port)
        measured = load(hops[-1].target)
        run([measured], self.seconds, self.meter([hop.pid for hop in hops], [node.pid]))
        for hop in hops:
            hop.kill()
        self.report(name, measured.rate, plain, len(measured.latencies), measured)

    def proxy_read_row(self, call: str, roles: list[str], clients: int, name: str) -> None:
        peers = [self.deployment.peer(role) for role in roles]
        self.proxy_row(peers[0].nodeos, [peer.machine for peer in peers], lambda at: self.reads(at, call, clients), name)

    def proxy_transaction_row(self, name: str) -> None:
        node = self.deployment.plain
        self.proxy_row(node, [node.machine], lambda at: self.transactions(at, node, 'small', MANY), name)

    def hold_queue(self, is_held: bool) -> None:
        leader = self.deployment.peer('leader')
        with contextlib.closing(leader.machine.connect(leader.api, 5, leader.tls)) as connection:
            connection.request('POST', f'/v1/amqp_trx/{"stop" if is_held else "start"}', headers={'authorization': f'Bearer {leader.token()}'})
            require('the leader stops or starts its queue', connection.getresponse().status == 201)

    def consume(self, size: str, count: int, beside: list[Load]) -> tuple[float, int]:
        """Lets the leader empty a full queue. Returns its rate, which counts only while `beside` run, and the number of all requests."""
        leader, messages = self.deployment.peer('leader'), signed(self.node(), size, count)
        self.hold_queue(True)
        publish(self.deployment.broker, [antelope.queue_message(body) for _, body in messages])

        def queue() -> dict[str, int]:
            return leader.get('status', 10)['transactions']['queue']

        def committed() -> int:
            return queue()['committed']
        before, first_block, memory = committed(), leader.nodeos.head(), usage.megabytes(leader.pid, 'RssAnon')
        with self.metered(), ThreadPoolExecutor() as thread:
            self.hold_queue(False)
            begun = until('the first messages are committed', lambda: (now := committed()) > before and now, every=0.05)
            if size == 'large':
                until('all messages are delivered', lambda: queue()['committed'] - before + queue()['waiting'] >= count, every=0.05)
                begun, self.growth = committed(), (usage.megabytes(leader.pid, 'RssAnon') - memory, queue()['waiting'])
            start, loads = time.perf_counter(), thread.submit(run, beside, self.seconds)
            until('the measurement ends', lambda: (beside and loads.done()) or committed() == before + count, 300, every=0.2)
            rate = (committed() - begun) / (time.perf_counter() - start)
            until('all messages are committed', lambda: committed() == before + count, 300, every=0.2)
            loads.result()
        require('the messages are in order', not misplaced(leader.nodeos, [transaction for transaction, _ in messages], first_block))
        return rate, count + sum(len(load.latencies) for load in beside)

    def queue_row(self, size: str, count: int, name: str) -> None:
        plain = self.rate(self.plain_transactions(size, 1))
        rate, requests = self.consume(size, count, [])
        if size == 'large':
            name += f', which take {self.growth[0] * 2**20 / (self.growth[1] * SIZES[size]):.1f} times their size'
        self.report(f'{name}; plain: one client', rate, plain, requests)

    def mixed_row(self, has_reads: bool, count: int, name: str) -> None:
        def loads(writer: Target, reader: Target, node: Nodeos) -> list[Load]:
            return [self.transactions(writer, node, 'small', MANY), *([self.reads(reader, 'get_account', FEW)] if has_reads else [])]
        follower = self.deployment.peer('follower')
        plain = loads(target(self.deployment.plain), target(follower.nodeos), self.deployment.plain)
        run(plain, self.seconds)
        beside = loads(self.deployment.api('leader'), self.deployment.api('follower'), self.node())
        rate, requests = self.consume('small', count, beside)
        self.report(f'{name}: the queue; plain: its transactions', rate, plain[0].rate, requests)
        for kind, load, control in zip(('transactions', 'reads'), beside, plain, strict=False):
            self.report(f'{name}: the {kind}', load.rate, control.rate, requests, load)

    def order_row(self, clients: int, name: str) -> None:
        """What a plain nodeos makes of transactions that are sent in order, without waiting for each answer."""
        node, at = self.deployment.plain, target(self.deployment.plain)
        bodies, first_block = signed(node, 'small', 3000), node.head()
        load = Load(at, iter([at.request('send_transaction', body) for _, body in bodies]), clients)
        run([load], float('inf'))
        node.wait_for_blocks(2)
        wrong = misplaced(node, [transaction for transaction, _ in bodies], first_block)
        self.results[f'{name}: {wrong} of {len(bodies)} out of order'].append(Round(rate=None, control=load.rate))

    def pipeline_row(self, name: str) -> None:
        """The most that keeps the order: all requests go over one connection, and none waits for an answer."""
        node, at = self.deployment.plain, target(self.deployment.plain)
        one_at_a_time = self.rate(self.plain_transactions('small', 1))
        bodies, first_block = signed(node, 'small', int(MOST_RATES['small'] * self.seconds)), node.head()
        rate = pipelined(at, [at.request('send_transaction', body) for _, body in bodies])
        node.wait_for_blocks(2)
        wrong = misplaced(node, [transaction for transaction, _ in bodies], first_block)
        self.results[f'{name}: {wrong} out of order; plain: one client'].append(Round(rate, one_at_a_time))

    def block_row(self, name: str) -> None:
        def term() -> int:
            return self.deployment.peer('leader').get('status', 10)['raft']['term']
        plain, plain_bytes, plain_missed = fill(self.deployment.plain, 4 * self.seconds)
        before = term()
        with self.metered():
            rate, size, missed = fill(self.node(), 4 * self.seconds)
        outcome = f'{size / 1e6:.1f} MB, {term() - before} elections, {missed} slots missed; plain: {plain_bytes / 1e6:.1f} MB, {plain_missed} missed'
        self.report(f'{name}: {outcome}', rate, plain, int(rate * 4 * self.seconds))

    def rows(self) -> dict[str, Callable[[str], None]]:
        roles = ['follower', 'leader', 'witness', 'standby'][:2 + len(self.deployment.groups)]
        rows: dict[str, Callable[[str], None]] = {}
        for call, role, clients in itertools.product(('get_info', 'get_account', 'get_block'), roles, (FEW, MANY)):
            rows[f'{call}, {role}, {clients} clients'] = partial(self.read_row, call, role, clients, False)
            if role == 'follower':
                rows[f'{call}, {role}, {clients} clients with a token'] = partial(self.read_row, call, role, clients, True)
        for size, role, clients in itertools.product(SIZES, roles, (FEW, MANY)):
            rows[f'{size} transactions, {role}, {clients} clients'] = partial(self.transaction_row, size, role, clients)
        if shutil.which(proxy.PROGRAM):
            for call, hops, clients in itertools.product(('get_info', 'get_account', 'get_block'), (1, 2), (FEW, MANY)):
                rows[f'{hops} haproxy, {call}, {clients} clients'] = partial(self.proxy_read_row, call, roles[:hops], clients)
            rows[f'1 haproxy, small transactions, {MANY} clients'] = self.proxy_transaction_row
        count = int(2500 * self.seconds)
        rows['small messages'] = partial(self.queue_row, 'small', count)
        rows['large messages'] = partial(self.queue_row, 'large', 400)
        rows[f'mixed, queue and {MANY} senders'] = partial(self.mixed_row, False, count)
        rows[f'mixed, also {FEW} readers'] = partial(self.mixed_row, True, count)
        for clients in (1, 2, 4):
            rows[f'order, {clients} calls at a time'] = partial(self.order_row, clients)
        rows['order, pipelined'] = self.pipeline_row
        rows['largest blocks'] = self.block_row
        return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('words', nargs='*', metavar='TEXT', help='only the rows whose names contain one of these texts')
    parser.add_argument('--prodha', type=program, required=True)
    parser.add_argument('--nodeos', type=program, required=True, help='Spring or Leap')
    parser.add_argument('--tls', action='store_true', help='two regions, with TLS and a standby')
    parser.add_argument('--seconds', type=float, default=4, help='of each round, and of its control (default: %(default)s)')
    parser.add_argument('--rounds', type=int, default=3, help='of each row (default: %(default)s)')
    parser.add_argument('--queue-size', type=int, help='the value of amqp.queue_size')
    parser.add_argument('--keep', action='store_true', help='keep the folder with all logs')
    options = parser.parse_args()
    if not 0 < options.seconds < float('inf') or options.rounds < 1:
        parser.error('--seconds and --rounds must be positive')
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with Workspace(options.prodha, options.nodeos, options.keep) as workspace:
        benchmark = Benchmark(Deployment(workspace, options.tls, options.queue_size), options.seconds)
        rows = benchmark.rows()
        names = [name for name in rows if any(word in name for word in options.words or [''])]
        if not names:
            parser.error(f'no row has such a name. The rows are: {"; ".join(rows)}')
        print(HEADING, flush=True)
        for name in names:
            benchmark.results.clear()
            for _ in range(options.rounds):
                rows[name](name)
            for title, rounds in benchmark.results.items():
                print(line(title, rounds), flush=True)


if __name__ == '__main__':
    main()
