#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Whether unauthenticated clients or unlisted nodes can cost a group an election or a slot, beside a plain nodeos as the control.

Starts a group of three from the files of `prodha setup`, which makes all blocks of its chain, and a plain producer of
another chain. One thread then sends each kind of input as fast as it can to all three peers, and in the end all kinds at
once. Meanwhile an operator with a token asks each peer for its status once a second. The plain nodeos then gets the same
input on the ports that it has: all kinds at once, and each single kind that has cost the group a slot.

Prints a Markdown table, and its progress on standard error. The input goes only to the programs that this one has
started. They listen on loopback, at 127.0.0.1 and 127.0.0.11 to 127.0.0.13, and write below TMPDIR.

Exit codes: 0 every row holds: no election, no more missed slots than the plain nodeos, and the operator was always
answered; 1 a row does not hold; 2 usage.
"""
import argparse
import http.client
import resource
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.group import Group
from harness.machine import Machine
from harness.nodeos import Nodeos
from harness.results import say
from harness.slots import slot_at, slot_in
from harness.waiting import NO_ANSWER, until
from harness.workspace import LOOPBACK, Address, Workspace, program
from public_chain import guarded
from public_chain.floods import FLOODS, Flood, Port, Sender

HEADING = (
    '| input | seconds | sent to the group | elections | missed slots | missed by a plain nodeos | operator: unanswered, slowest | holds |\n'
    '|---|---|---|---|---|---|---|---|')
MIXED = 'all-at-once'
# Work that was queued may still cost a slot after the input has ended.
AFTERMATH_SECONDS = 3
OPERATOR_SECONDS = 5


def empty_slots(node: Nodeos) -> int:
    """The slots without a block so far, plus a constant. Waits for a block of the present, so that a halt counts."""
    present = slot_at(time.time())

    def look() -> tuple[int] | None:
        info = node.info()
        slot = slot_in(info['head_block_time'])
        return (slot - info['head_block_num'],) if slot >= present else None
    return until(f'{node.title} has a new block', look)[0]


def missed_slots(node: Nodeos, during: Callable[[], None]) -> int:
    before = empty_slots(node)
    during()
    time.sleep(AFTERMATH_SECONDS)
    return empty_slots(node) - before


class Operator(threading.Thread):
    """Opens a new connection for each request, as a command does."""

    def __init__(self, group: Group) -> None:
        super().__init__(daemon=True)
        self.ports = [peer.api for peer in group.peers]
        self.token = group[1].token()
        self.done = threading.Event()
        self.unanswered = 0
        self.slowest = 0.0

    def run(self) -> None:
        while not self.done.wait(1):
            for port in self.ports:
                start = time.monotonic()
                self.unanswered += not self.ask(port)
                self.slowest = max(self.slowest, time.monotonic() - start)

    def ask(self, port: int) -> bool:
        connection = http.client.HTTPConnection(LOOPBACK, port, timeout=OPERATOR_SECONDS)
        try:
            connection.request('GET', '/v1/prodha/status', headers={'authorization': f'Bearer {self.token}'})
            return connection.getresponse().status == http.HTTPStatus.OK
        except NO_ANSWER:
            return False
        finally:
            connection.close()


class Comparison:
    def __init__(self, workspace: Workspace, is_sole: bool) -> None:
        # The blocks of the one outside are those that the group has published.
        self.plain, self.outside = (Nodeos(Machine(workspace, name=name)) for name in ('plain', 'outside'))
        for node in (self.plain, self.outside):
            node.produce_as_eosio()
            node.start()
            node.wait_for_blocks(3)
        snapshot = self.outside.snapshot()
        # A group begins only at a block that its nodeos can show, and they cannot show that of a snapshot.
        self.outside.wait_for_blocks(3)
        self.outside.call('producer/pause')
        self.group = guarded.before_setup(workspace, [self.outside.p2p])
        for peer in self.group.peers:
            peer.nodeos.produce_as_eosio()
        guarded.run_setup(self.group, *(['--sole-producer'] if is_sole else []))
        guarded.begin(self.group, snapshot, self.outside)

    def ports_of_group(self, port: Port) -> list[Address]:
        return [
            {Port.API: (LOOPBACK, peer.api), Port.PEERS: peer.raft, Port.SIGNER: (LOOPBACK, peer.signer), Port.P2P: peer.gate}[port]
            for peer in self.group.peers]

    def term(self) -> int:
        def terms() -> list[int] | None:
            statuses = [peer.get('status') for peer in self.group.peers]
            return [status['raft']['term'] for status in statuses] if all('raft' in status for status in statuses) else None
        return max(until('every peer shows its status', terms))

    def control(self, floods: list[Flood], seconds: float) -> int | None:
        """The slots that the plain nodeos misses; None if it has no such port."""
        ports = {Port.API: (LOOPBACK, self.plain.http), Port.P2P: self.plain.p2p}
        if not (targets := {flood: [ports[flood.port]] for flood in floods if flood.port in ports}):
            return None
        sender = Sender(targets, self.plain.info())
        return missed_slots(self.plain, lambda: sender.run(seconds))

    def run(self, name: str, floods: list[Flood], seconds: float) -> tuple[str, bool]:
        """The row of the table, and whether it holds."""
        self.group.wait_until_well(self.outside)
        sender = Sender({flood: self.ports_of_group(flood.port) for flood in floods}, self.outside.info())
        operator, term = Operator(self.group), self.term()
        operator.start()
        try:
            missed = missed_slots(self.outside, lambda: sender.run(seconds))
        finally:
            operator.done.set()
            operator.join()
        elections = self.term() - term
        needs_control = missed > 0 or name == MIXED
        control = self.control(floods, seconds) if needs_control else None
        holds = elections == 0 and missed <= (control or 0) and operator.unanswered == 0
        cells = [
            f'`{name}`', f'{seconds:g}', f'{sender.sent_bytes / 1e6:.0f} MB on {sender.connections} connections', elections, missed,
            control if control is not None else 'no such port' if needs_control else 'not run',
            f'{operator.unanswered}, {1000 * operator.slowest:.0f} ms',
            'yes' if holds else '**no**']
        return '| ' + ' | '.join(map(str, cells)) + ' |', holds


def make_parser() -> argparse.ArgumentParser:
    listing = '\n'.join(f'  {flood.name:24} {flood.port.value}' for flood in FLOODS) + f'\n  {MIXED:24} all of them'
    parser = argparse.ArgumentParser(
        description=__doc__, epilog=f'kinds of input, and their ports:\n{listing}',
        formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('names', nargs='*', metavar='NAME', help='kinds of input, in this order (default: all)')
    parser.add_argument('--prodha', type=program, required=True)
    parser.add_argument('--nodeos', type=program, required=True, help='Spring or Leap')
    parser.add_argument('--seconds', type=float, default=15, help='of each single kind (default: %(default)s)')
    parser.add_argument('--mixed-seconds', type=float, default=60, help=f'of {MIXED} (default: %(default)s)')
    parser.add_argument('--sole-producer', action='store_true', help='give this option to `prodha setup`')
    parser.add_argument('--keep', action='store_true', help='keep the folder with all logs')
    return parser


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    if not all(0 < seconds < float('inf') for seconds in (options.seconds, options.mixed_seconds)):
        parser.error('--seconds and --mixed-seconds must be positive')
    rows = {flood.name: ([flood], options.seconds) for flood in FLOODS} | {MIXED: (FLOODS, options.mixed_seconds)}
    if unknown := set(options.names) - set(rows):
        parser.error(f'there is no input {", ".join(sorted(unknown))}; --help lists them')
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    all_hold = True
    with Workspace(options.prodha, options.nodeos, options.keep) as workspace:
        comparison = Comparison(workspace, options.sole_producer)
        print(HEADING, flush=True)
        for name in options.names or rows:
            say(name)
            row, holds = comparison.run(name, *rows[name])
            print(row, flush=True)
            all_hold &= holds
    return 0 if all_hold else 1


if __name__ == '__main__':
    sys.exit(main())
