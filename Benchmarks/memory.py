#!/usr/bin/env python3
"""Whether the memory of two regions is flat once every window is full.

Each region has two nodeos and a witness, and clients send transactions to both regions and to a queue. The windows of a release take ten hours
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
from harness.peer import Peer
from harness.regions import Deployment, Regions
from harness.results import require
from harness.usage import megabytes
from harness.waiting import until
from harness.workspace import Workspace, program

# Enough blocks to fill the windows that are not shortened, such as the 1024 commits of `EventLog`.
BLOCKS, TRANSACTIONS = 1500, 3000
# The collections that grow with blocks, transactions or connections for longer than these take: the file, the text before the limit, and the short limit.
WINDOWS = (
    ('Core/Transactions/CommittedTransactions.swift', 'public init(limit: Int = ', TRANSACTIONS),
    ('Core/Transactions/CommittedTransactions.swift', 'blockLimit: Int = ', BLOCKS),
    ('Core/Transactions/TransactionTracker.swift', 'CommittedTransactions(limit: ', TRANSACTIONS),
    ('Core/Transactions/TrackerEvents.swift', 'public var expired = ', TRANSACTIONS),
    ('Core/Transactions/TrackerEvents.swift', 'longestWait = Duration.seconds(', BLOCKS // 3),
    # The index grows to twice its limit before it is cut.
    ('Core/ReplicatedState/BlockIndex.swift', 'static let idsKept = ', BLOCKS // 3),
    ('IO/Networking/Pacing/FairQueue.swift', 'maxAccounts: Int { ', TRANSACTIONS // 12),
    ('Core/Guard/P2P/CommittedIDs.swift', 'static let most = ', BLOCKS),
    ('Core/Guard/P2P/PublicBlocks.swift', 'static let capacity = ', BLOCKS),
    # Only about one block in seven comes back to the leader.
    ('Core/Guard/P2P/ArrivedBlocks.swift', 'static let capacity = ', BLOCKS // 30),
    ('Core/Guard/P2P/ArrivedBlocks.swift', 'static let signatureCapacity = ', BLOCKS // 30),
    ('IO/Gate/P2P/P2PTransactionIDs.swift', 'static let limit = ', TRANSACTIONS),
    ('Daemon/PeerDaemon/Transactions/QueueService.swift', 'RecentIDs<TransactionID>(limit: ', TRANSACTIONS // 6))
# The log is cut at twice this length.
SNAPSHOT_DISTANCE = BLOCKS // 5
CLIENT_SECONDS = 0.25
SAMPLES, SAMPLE_SECONDS = 12, 5


def shorten(checkout: Path) -> None:
    for name, text, limit in WINDOWS:
        file = checkout / 'Sources' / name
        source, count = re.subn(rf'(?<={re.escape(text)})[0-9_]+', str(limit), file.read_text())
        require(f'{file} has one limit after "{text}"', count == 1)
        file.write_text(source)


def anonymous_memory(peers: dict[str, Peer]) -> dict[str, float]:
    samples: dict[str, list[float]] = {name: [] for name in peers}
    for _ in range(SAMPLES):
        for name, peer in peers.items():
            peer.require_running()
            samples[name].append(megabytes(peer.pid, 'RssAnon'))
        time.sleep(SAMPLE_SECONDS)
    return {name: statistics.median(sizes) for name, sizes in samples.items()}


class ShortLogs(Regions):
    def install(self) -> None:
        super().install()
        for group in self.groups:
            for peer in group.peers:
                peer.file.write_text(f'{peer.file.read_text()}snapshot_distance: {SNAPSHOT_DISTANCE}\n')


def run(prodha: Path, nodeos: Path, times: int) -> None:
    with Workspace(prodha, nodeos) as workspace:
        deployment = Deployment(is_sole_producer=True, has_witness=True, has_savanna=is_spring(nodeos), has_full_blocks=False)
        regions = ShortLogs(workspace, deployment, has_queue=True)
        regions.start()
        regions.clients.start(CLIENT_SECONDS)
        everybody = (regions.clients, *regions.other_clients)
        peers = {f'{group.region}/{peer.id}': peer for group in regions.groups for peer in group.peers}
        start, first = time.monotonic(), regions.outside.head()

        def confirmed() -> int:
            return sum(len(clients.confirmations) for clients in everybody)

        print(f'the windows take at least {BLOCKS // 120} minutes to fill', flush=True)
        until('the windows are full', lambda: regions.outside.head() > first + BLOCKS and confirmed() > TRANSACTIONS, 4 * BLOCKS, every=1)
        period = time.monotonic() - start
        print('anonymous memory in MB, as the median of a minute; * marks the peer that produces', flush=True)
        for number in range(times + 1):
            time.sleep(max(0, start + (number + 1) * period - time.monotonic()))
            minute, sizes = (time.monotonic() - start) / 60, anonymous_memory(peers)
            leader = regions.active.leader()
            print(f'minute {minute:.0f}, {regions.outside.head() - first} blocks, {confirmed()} transactions: '
                  + ', '.join(f'{name}{"*" * (peers[name] is leader)} {size:.2f}' for name, size in sizes.items()), flush=True)
        print('resident at the end: ' + ', '.join(f'{name} {megabytes(peer.pid, "VmRSS"):.0f}' for name, peer in peers.items()))


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
commands = parser.add_subparsers(dest='command', required=True)
commands.add_parser('shorten').add_argument('checkout', type=Path)
runner = commands.add_parser('run')
runner.add_argument('--prodha', type=program, required=True, help='with short windows')
runner.add_argument('--nodeos', type=program, required=True, help='with Spring, the chain runs Savanna')
runner.add_argument('--times', type=int, default=1, help='how many times as long again it runs')
options = parser.parse_args()
if options.command == 'shorten':
    shorten(options.checkout)
else:
    run(options.prodha, options.nodeos, options.times)
