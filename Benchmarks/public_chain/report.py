# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The table of results."""
from dataclasses import dataclass

HEADING = '| scenario | measured | guarded | plain | holds |\n|---|---|---|---|---|'


@dataclass(frozen=True)
class Row:
    measured: str
    guarded: str
    plain: str
    holds: bool

    def markdown(self, scenario: str) -> str:
        cells = [scenario, self.measured, self.guarded, self.plain, 'yes' if self.holds else '**no**']
        return '| ' + ' | '.join(' '.join(cell.replace('|', '/').split()) for cell in cells) + ' |'


def blocks_row(measured: str, guarded: list[int], plain: list[int], allowance: int = 0) -> Row:
    """A control without any block shows a broken chain, on which the comparison says nothing."""
    holds = sum(plain) > 0 and sum(guarded) >= sum(plain) - allowance
    return Row(measured, ', '.join(map(str, guarded)), ', '.join(map(str, plain)), holds)
