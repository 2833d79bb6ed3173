# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Runs scenarios on as few chains as possible."""
import contextlib
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .chain import Chain
from .report import Row
from .scenarios import Scenario
from .waiting import NO_ANSWER, say
from .workspace import Programs, Workspace


@contextlib.contextmanager
def new_workspace(programs: Programs, keep: bool) -> Iterator[Workspace]:
    folder = Path(tempfile.mkdtemp(prefix='prodha-public-chain-'))
    say(f'a new chain starts in {folder}')
    try:
        with Workspace(programs, folder) as workspace:
            yield workspace
    finally:
        if not keep:
            shutil.rmtree(folder)


def run(scenarios: list[Scenario], programs: Programs, keep: bool) -> Iterator[tuple[Scenario, Row]]:
    chain: Chain | None = None
    with contextlib.ExitStack() as current:
        for scenario in scenarios:
            try:
                if chain is None or chain.layout != scenario.layout:
                    current.close()
                    chain = Chain(current.enter_context(new_workspace(programs, keep)), scenario.layout)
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
        chain.group.wait_until_well()
    except RuntimeError as error:
        say(str(error))
        return False
    return True
