# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The benchmark's Markdown table. A machine's speed can change between a measurement and its control, so each row has several rounds."""
import statistics
from dataclasses import dataclass

HEADING = (
    '| path | a second | plain nodeos | ratio | median ms | 99 % ms | refused | peer CPU ms | nodeos CPU ms | CPU ratio | peak MB |\n'
    '|---|---|---|---|---|---|---|---|---|---|---|')


@dataclass
class Round:
    """None stands for a figure that this row does not measure."""
    rate: float | None
    control: float | None = None
    median_ms: float | None = None
    slow_ms: float | None = None
    refusals: int = 0
    peer_ms: float | None = None
    nodeos_ms: float | None = None
    peak_mb: float | None = None


def median(figures: list[float | None], digits: int) -> str:
    measured = [figure for figure in figures if figure is not None]
    return f'{statistics.median(measured):.{digits}f}' if measured else '-'


def ratio(pairs: list[tuple[float | None, float | None]]) -> str:
    """The median of the rounds' own ratios, and their range."""
    ratios = [part / whole for part, whole in pairs if part is not None and whole]
    if not ratios:
        return '-'
    return f'{statistics.median(ratios):.2f}' + (f' ({min(ratios):.2f} to {max(ratios):.2f})' if len(ratios) > 1 else '')


def line(name: str, rounds: list[Round]) -> str:
    cells = [
        name,
        median([one.rate for one in rounds], 0),
        median([one.control for one in rounds], 0),
        ratio([(one.rate, one.control) for one in rounds]),
        median([one.median_ms for one in rounds], 1),
        median([one.slow_ms for one in rounds], 1),
        str(sum(one.refusals for one in rounds)),
        median([one.peer_ms for one in rounds], 2),
        median([one.nodeos_ms for one in rounds], 2),
        ratio([(one.peer_ms, one.nodeos_ms) for one in rounds]),
        f'{max(peaks):.0f}' if (peaks := [one.peak_mb for one in rounds if one.peak_mb]) else '-']
    return '| ' + ' | '.join(cells) + ' |'
