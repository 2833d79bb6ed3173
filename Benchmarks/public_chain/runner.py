# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Runs scenarios on as few chains as possible."""
import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path

from harness.results import say
from harness.waiting import NO_ANSWER
from harness.workspace import Workspace

from .chain import Chain
from .report import Row
from .scenarios import Scenario


def run(scenarios: list[Scenario], new_workspace: Callable[[], Workspace], contracts: Path) -> Iterator[tuple[Scenario, Row]]:
    chain: Chain | None = None
    with contextlib.ExitStack() as current:
        for scenario in scenarios:
            try:
                if chain is None or chain.layout != scenario.layout:
                    current.close()
                    say('a new chain starts')
                    chain = Chain(current.enter_context(new_workspace()), contracts, scenario.layout)
                say(f'{scenario.name}: {scenario.summary}')
                rows = scenario.run(chain)
            except (RuntimeError, *NO_ANSWER) as error:
                rows, chain = [Row(f'did not finish: {error}', '', '', holds=False)], None
            for row in rows:
                say(row.markdown(scenario.name))
                yield scenario, row
            if chain and not has_recovered(chain):
                yield scenario, Row('every peer is well afterwards', 'no', '', holds=False)
                chain = None


def has_recovered(chain: Chain) -> bool:
    """A broken group must not be charged to the next scenario."""
    try:
        chain.group.wait_until_well(chain.outside)
    except RuntimeError as error:
        say(str(error))
        return False
    return True
