#!/usr/bin/env python3
"""What prodha adds to a transaction's way, and how many transactions a second go through one peer.

Three real nodeos, each behind its prodha, and one nodeos alone, for comparison. Latency: a transaction at a time is
handed to a nodeos and to the peers in turn. `executed` is until nodeos has it in the block that it makes; `commit` is
the time from when a client that waits for the block on the same peer is told of it to when the client of the transaction
is. What prodha adds is the sum of the first, less nodeos alone, and the second. Throughput: transactions at a fixed rate,
whether or not the earlier ones are answered.
"""
import argparse
import asyncio
import itertools
import json
import statistics
import sys
import time
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness import antelope
from harness.group import Group
from harness.machine import Machine
from harness.nodeos import Nodeos
from harness.peer import Peer
from harness.workspace import Workspace, program

ACCOUNTS = itertools.count()


class Connection:
    """One kept-alive HTTP connection."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.writer: asyncio.StreamWriter | None = None

    async def call(self, method: str, path: str, body: bytes = b'') -> tuple[int, bytes]:
        if not self.writer or self.writer.is_closing():
            self.reader, self.writer = await asyncio.open_connection('127.0.0.1', self.port, limit=1 << 22)
        self.writer.write((f'{method} {path} HTTP/1.1\r\nhost: 127.0.0.1:{self.port}\r\ncontent-type: application/json\r\n'
                           f'content-length: {len(body)}\r\n\r\n').encode() + body)
        head = (await self.reader.readuntil(b'\r\n\r\n')).decode().lower()
        length = int(head.split('content-length:')[1].split('\r\n')[0])
        answer = await self.reader.readexactly(length)
        if 'connection: close' in head:
            self.close()
        return int(head.split(' ', 2)[1]), answer

    def close(self) -> None:
        if self.writer:
            self.writer.close()
        self.writer = None


def start_chains(workspace: Workspace) -> tuple[Nodeos, Group]:
    alone, group = Nodeos(Machine(workspace, name='alone')), Group.on_new_machines(workspace)
    alone.produce_as_eosio()
    group.configure({'nodeos': {}})
    # Each transaction makes an account.
    for node in (alone, *(peer.nodeos for peer in group.peers)):
        node.set('chain-state-db-size-mb', 1024)
        node.start()
    group.start()
    for node in (alone, group.leader().nodeos):
        node.wait_for_blocks(5)
    return alone, group


def signed(node: Nodeos, count: int) -> list[bytes]:
    """Transactions for the chain of that nodeos."""
    chain, block = node.reference()
    return [antelope.new_account(chain, block, int(time.time()) + 3000, next(ACCOUNTS))[1] for _ in range(count)]


async def timed(connection: Connection, path: str, body: bytes, expected: int = 202) -> tuple[float, bytes]:
    start = time.perf_counter()
    status, answer = await connection.call('POST', path, body)
    took = time.perf_counter() - start
    if status != expected:
        raise RuntimeError(f'{status}: {answer[:300]!r}')
    return took, answer


async def latency(alone: Nodeos, leader: Peer, follower: Peer, count: int) -> dict[str, float]:
    """Milliseconds, p50."""
    roads = {'nodeos alone': (alone.http, ''), 'leader': (leader.api, '?wait=executed'), 'follower': (follower.api, '?wait=executed')}
    bodies = {road: signed(alone if road == 'nodeos alone' else leader.nodeos, count) for road in roads}
    connections = {road: Connection(port) for road, (port, _) in roads.items()}
    executed: dict[str, list[float]] = {road: [] for road in roads}
    for i in range(count):
        for road, (_, query) in roads.items():
            took, _ = await timed(connections[road], '/v1/chain/send_transaction' + query, bodies[road][i])
            executed[road].append(took * 1000)
            await asyncio.sleep(0.013)
    result = {'executed_' + road.replace(' ', '_'): round(statistics.median(t), 2) for road, t in executed.items()}
    for label, peer in (('leader', leader), ('follower', follower)):
        late = await commit_lateness(leader, peer, count // 4)
        result['commit_' + label] = round(statistics.median(late), 2)
        added = result['executed_' + label] - result['executed_nodeos_alone'] + result['commit_' + label]
        result['added_' + label] = round(added, 2)
    return result


async def commit_lateness(leader: Peer, peer: Peer, count: int) -> list[float]:
    """Of each, in milliseconds: its client's answer, less the answer to a client that waits for the block."""
    port = peer.api
    seen = {}

    async def watch() -> None:
        connection = Connection(port)
        head = peer.get('status', 5)['production']['head']['block_num']
        while True:
            head += 1
            if (await connection.call('GET', f'/v1/prodha/wait_block?num={head}'))[0] == 200:
                seen[head] = time.perf_counter()

    watcher = asyncio.create_task(watch())
    bodies = signed(leader.nodeos, count)
    late = []
    connection = Connection(port)
    for body in bodies:
        _, answer = await timed(connection, '/v1/chain/send_transaction', body)
        at, number = time.perf_counter(), json.loads(answer)['block_num']
        for _ in range(100):
            if number in seen:
                late.append((at - seen[number]) * 1000)
                break
            await asyncio.sleep(0.001)
    watcher.cancel()
    return late


async def throughput(port: int, bodies: list[bytes], rate: int, seconds: int) -> dict[str, Any]:
    """Open loop: a transaction every 1/rate s, on a connection that is free."""
    free = [Connection(port) for _ in range(50)]
    answered, refused, times = 0, [], []

    async def one(body: bytes) -> None:
        nonlocal answered
        connection = free.pop() if free else Connection(port)
        start = time.perf_counter()
        try:
            status, answer = await connection.call('POST', '/v1/chain/send_transaction', body)
        except (OSError, asyncio.IncompleteReadError) as error:
            status, answer = 0, repr(error).encode()
            connection.close()
        if status == 202:
            answered += 1
            times.append((time.perf_counter() - start) * 1000)
        else:
            refused.append(f'{status} {answer[:300].decode()}')
        free.append(connection)

    start = time.perf_counter()
    tasks = []
    for i, body in enumerate(bodies[:rate * seconds]):
        delay = start + i / rate - time.perf_counter()
        if delay > 0:
            await asyncio.sleep(delay)
        tasks.append(asyncio.create_task(one(body)))
    await asyncio.wait(tasks, timeout=60)
    took = time.perf_counter() - start
    for connection in free:
        connection.close()
    return {'offered_per_s': rate, 'answered': answered, 'refused': len(refused),
            'first_refused': refused[0] if refused else None, 'per_s': round(answered / took), 'median_ms': round(statistics.median(times)) if times else None}


async def measure(options: argparse.Namespace, alone: Nodeos, group: Group) -> dict[str, Any]:
    leader, follower = group.leader(), group.followers()[0]
    result: dict[str, Any] = {'latency_ms': await latency(alone, leader, follower, options.count), 'throughput': {}}
    for rate in options.rates:
        for label, port, source in (
                ('nodeos_alone', alone.http, alone), ('leader', leader.api, leader.nodeos), ('follower', follower.api, leader.nodeos)):
            bodies = signed(source, rate * options.seconds)
            result['throughput'].setdefault(label, []).append(
                await throughput(port, bodies, rate, options.seconds))
    return result


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument('--prodha', type=program, required=True)
parser.add_argument('--nodeos', type=program, required=True, help='what Tests/System/Nodeos/get-nodeos prints')
parser.add_argument('--count', type=int, default=200, help='transactions for each latency')
parser.add_argument('--rates', type=int, nargs='*', default=[250, 500], help='transactions per second')
parser.add_argument('--seconds', type=int, default=10, help='of each rate')
options = parser.parse_args()
with Workspace(options.prodha, options.nodeos) as workspace:
    print(json.dumps(asyncio.run(measure(options, *start_chains(workspace))), indent=1))
