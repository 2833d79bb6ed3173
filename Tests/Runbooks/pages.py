# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Reads the `sh` blocks of a page. In a block, a comment says where the commands below it run."""
import re
from pathlib import Path

DOCUMENTATION = Path(__file__).resolve().parents[2] / 'Documentation'


def blocks(page):
    """By heading: the blocks in their order, each a list of pairs of a place and its commands."""
    found = {}
    for section in re.split(r'^## ', (DOCUMENTATION / page).read_text(), flags=re.M)[1:]:
        heading = section.split('\n', 1)[0]
        for block in re.findall(r'^```sh\n(.*?)^```', section, flags=re.M | re.S):
            parts = [part.splitlines() for part in re.split(r'^# ', block, flags=re.M)[1:]]
            found.setdefault(heading, []).append([(lines[0].rstrip(':'), lines[1:]) for lines in parts])
    return found
