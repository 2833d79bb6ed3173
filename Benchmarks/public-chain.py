#!/usr/bin/env python3
# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A group as one producer of a chain with the system contract, beside a plain nodeos as the control.

Prints a Markdown table, and its progress on standard error. Beside Spring, the chain runs Savanna. Everything listens on
loopback, at 127.0.0.1 and 127.0.0.11 to 127.0.0.13, and writes below TMPDIR. Where that is permitted, prodha runs
with a niceness of -10, and the next producer's nodeos with -20.

PRODHA_CONTRACTS names a folder with eosio.system/eosio.system.wasm and eosio.token/eosio.token.wasm, such as
unittests/contracts in Spring's sources.

Exit codes: 0 every row holds: the group has no fewer blocks than the plain producer, and each cost is within the bound
that its row names; 1 a row does not hold; 2 usage.
"""
import argparse
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'Tests/Support/Python'))
from harness.nodeos import is_spring
from harness.workspace import Workspace, program
from public_chain import genesis, report, runner
from public_chain.scenarios import scenarios

ROUNDS, MINUTES = 3, 30


def make_parser() -> argparse.ArgumentParser:
    listing = '\n'.join(f'  {s.name:18} {s.family:10} {s.summary}' for s in scenarios(ROUNDS, MINUTES))
    parser = argparse.ArgumentParser(
        description=__doc__, epilog=f'scenarios, and their families:\n{listing}',
        formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('names', nargs='*', metavar='NAME', help='scenarios or families (default: all)')
    parser.add_argument('--prodha', type=program, required=True)
    parser.add_argument('--nodeos', type=program, required=True, help='Spring or Leap')
    parser.add_argument('--rounds', type=int, default=ROUNDS, help='turns to measure, except in the soak (default: %(default)s)')
    parser.add_argument('--minutes', type=float, default=MINUTES, help='of the soak (default: %(default)s)')
    parser.add_argument('--keep', action='store_true', help="keep the chains' folders, with all logs")
    return parser


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    if options.rounds < 1 or not 0 < options.minutes < float('inf'):
        parser.error('--rounds and --minutes must be positive')
    known = scenarios(options.rounds, options.minutes)
    if unknown := set(options.names) - {name for s in known for name in (s.name, s.family)}:
        parser.error(f'there is no scenario {", ".join(sorted(unknown))}; --help lists them')
    contracts = genesis.contracts_folder(parser)
    has_savanna = is_spring(options.nodeos)
    chosen = [s for s in known if not options.names or {s.name, s.family} & set(options.names)]
    for scenario in [s for s in chosen if s.needs_spring and not has_savanna]:
        if scenario.name in options.names:
            parser.error(f'{scenario.name} needs Spring')
        print(f'{scenario.name} is left out, because it needs Spring', file=sys.stderr)
        chosen.remove(scenario)

    # By default a relay's thread may wait 5 ms for the interpreter, which would count as the group's delay.
    sys.setswitchinterval(0.0005)
    results = list(runner.run(chosen, lambda: Workspace(options.prodha, options.nodeos, options.keep), contracts))
    print(report.HEADING)
    for scenario, row in results:
        print(row.markdown(scenario.name))
    return 0 if all(row.holds for _, row in results) else 1


if __name__ == '__main__':
    sys.exit(main())
