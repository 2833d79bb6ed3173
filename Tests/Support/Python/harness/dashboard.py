# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What Grafana would show for Config/dashboard.json."""
import json
import re
import time
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple

from .workspace import PROJECT

PANELS = {panel['title']: panel for panel in json.loads((PROJECT / 'Config/dashboard.json').read_text())['panels']}
# The dashboard's range and Prometheus's interval, in seconds.
RANGE, STEP = 3600, 15
# Those of a panel that sets none.
DEFAULT_THRESHOLDS = {'steps': [{'color': 'green', 'value': None}, {'color': 'red', 'value': 80}]}


class Shown(NamedTuple):
    """A series: its latest value, that as a large number reads, and the colour of its threshold."""
    value: float
    text: str
    colour: str


def read_panel(title: str, get: Callable[[str], Any]) -> dict[str, Shown]:
    """By legend, without the job. `get` calls Prometheus's API.

    A target without `instant` is a query over the whole range. A large number then shows the last value, however old it is,
    while a graph ends with its series.
    """
    panel, now, shown = PANELS[title], int(time.time()), {}
    settings = panel['fieldConfig']['defaults']
    texts = {float(value): option['text'] for mapping in settings.get('mappings', []) for value, option in mapping['options'].items()}
    for target in panel['targets']:
        query = target['expr'].replace('$job', '.*').replace('$region', '.*').replace('$__rate_interval', '1m')
        words = {'query': query} if target.get('instant') else {'query': query, 'start': now - RANGE, 'end': now, 'step': STEP}
        for series in get(f'{"query" if target.get("instant") else "query_range"}?{urllib.parse.urlencode(words)}')['result']:
            at, text = series.get('value') or series['values'][-1]
            if panel['type'] != 'stat' and at < now:
                continue
            value, legend = float(text), target['legendFormat'].removeprefix('{{job}} ')
            for label in re.findall(r'{{(\w+)}}', legend):
                legend = legend.replace(f'{{{{{label}}}}}', series['metric'].get(label, ''))
            steps = settings.get('thresholds', DEFAULT_THRESHOLDS)['steps']
            colour = [step['color'] for step in steps if step['value'] is None or value >= step['value']][-1]
            shown[legend] = Shown(value, texts.get(value, f'{value:.0f}'), colour)
    return shown
