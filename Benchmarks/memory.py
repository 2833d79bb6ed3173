#!/usr/bin/env python3
"""Whether the memory of two regions is flat once every window is full.

Each region has two nodeos and a witness, and clients send transactions to both regions and to a queue. The windows of a release take three hours
to fill. `shorten` therefore changes them in the sources of a spare checkout; build that with `make static`. `run` waits until they are full,
and then samples each peer's anonymous memory for as long again. It needs root and rabbitmq-server.
"""
import argparse
import re
import statistics
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.nodeos import is_spring
from harness.regions import Deployment, Regions
from harness.results import require
from harness.usage import megabytes
from harness.waiting import until
from harness.workspace import Workspace, program

BLOCKS, TRANSACTIONS = 1500, 3000
# The collections that grow with blocks, transactions or connections for longer than these take: the file, the text before the limit, and the short limit.
WINDOWS = (
    ('Transactions/CommittedTransactions.swift', 'public init(limit: Int = ', TRANSACTIONS),
    ('Transactions/CommittedTransactions.swift', 'blockLimit: Int = ', BLOCKS),
    ('Transactions/TransactionTracker.swift', 'CommittedTransactions(limit: ', TRANSACTIONS),
    ('Transactions/TrackerEvents.swift', 'public var expired = ', TRANSACTIONS),
    ('Transactions/TrackerEvents.swift', 'longestWait = Duration.seconds(', BLOCKS // 3),
    ('Pacing/FairQueue.swift', 'maxAccounts: Int { ', TRANSACTIONS // 12),
    ('Guard/P2P/CommittedIDs.swift', 'static let most = ', BLOCKS),
    ('Guard/P2P/PublicBlocks.swift', 'static let capacity = ', BLOCKS),
    ('Guard/P2P/ArrivedBlocks.swift', 'static let capacity = ', BLOCKS),
    ('Gate/P2P/P2PTransactionIDs.swift', 'static let limit = ', TRANSACTIONS),
    ('Node/Transactions/QueueService.swift', 'RecentIDs<TransactionID>(limit: ', TRANSACTIONS // 6))
# The log is cut at twice this length.
SNAPSHOT_DISTANCE = BLOCKS // 5
CLIENT_SECONDS = 0.25
SAMPLE_SECONDS = 10


def shorten(checkout: Path) -> None:
    for name, text, limit in WINDOWS:
        file = checkout / 'Sources' / name
        source, count = re.subn(rf'(?<={re.escape(text)})[0-9_]+', str(limit), file.read_text())
        require(f'{file} has one limit after "{text}"', count == 1)
        file.write_text(source)


class ShortLogs(Regions):
    def install(self) -> None:
        super().install()
        for group in self.groups:
            for peer in group.peers:
                peer.file.write_text(f'{peer.file.read_text()}snapshot_distance: {SNAPSHOT_DISTANCE}\n')


def run(prodha: Path, nodeos: Path, times: float) -> None:
    with Workspace(prodha, nodeos) as workspace:
        deployment = Deployment(is_sole_producer=True, has_witness=True, has_savanna=is_spring(nodeos), has_full_blocks=False)
        regions = ShortLogs(workspace, deployment, has_queue=True)
        regions.start()
        regions.clients.start(CLIENT_SECONDS)
        everybody = (regions.clients, *regions.other_clients)
        peers = {f'{group.region}/{peer.id}': peer for group in regions.groups for peer in group.peers}
        start, first = time.monotonic(), regions.outside.head()
        until('the windows are full', lambda: (
            regions.outside.head() > first + BLOCKS and sum(len(clients.confirmations) for clients in everybody) > TRANSACTIONS), 4 * BLOCKS, every=1)
        full = time.monotonic()
        samples: list[tuple[float, dict[str, float]]] = []
        while (now := time.monotonic()) < full + times * (full - start):
            for peer in peers.values():
                peer.require_running()
            samples.append(((now - full) / 3600, {name: megabytes(peer.pid, 'RssAnon') for name, peer in peers.items()}))
            time.sleep(SAMPLE_SECONDS)
        print(f'full after {(full - start) / 60:.0f} min, then {(now - full) / 60:.0f} min; {regions.outside.head() - first} blocks, '
              f'{sum(len(clients.confirmations) for clients in everybody)} transactions')
        for name, peer in peers.items():
            hours, sizes = [hour for hour, _ in samples], [size[name] for _, size in samples]
            quarters = ' '.join(f'{sizes[(len(sizes) - 1) * part // 4]:.2f}' for part in range(5))
            print(f'{name}: anonymous {quarters} MB, trend {statistics.linear_regression(hours, sizes).slope:+.2f} MB/h; '
                  f'resident {megabytes(peer.pid, "VmRSS"):.0f} MB')


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
commands = parser.add_subparsers(dest='command', required=True)
commands.add_parser('shorten').add_argument('checkout', type=Path)
runner = commands.add_parser('run')
runner.add_argument('--prodha', type=program, required=True, help='with short windows')
runner.add_argument('--nodeos', type=program, required=True, help='with Spring, the chain runs Savanna')
runner.add_argument('--times', type=float, default=1, help='how many times as long again it runs')
options = parser.parse_args()
if options.command == 'shorten':
    shorten(options.checkout)
else:
    run(options.prodha, options.nodeos, options.times)
