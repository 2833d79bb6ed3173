# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Reads the commands and outputs of the pages, and compares real outputs with them.

- An `sh` block has commands. A comment in it says where the commands below it run. A backslash continues a line.
- A `text` block below the comment MARK is the whole output of one command of the `sh` block before it.
- A `console` block below that comment has a command that only looks, after `$`, and its output.
"""
import dataclasses
import re
from pathlib import Path

DOCUMENTATION = Path(__file__).resolve().parents[3] / 'Documentation/guides'
MARK = '<!-- runbook output -->\n'
# What differs from run to run. How many peers are up does not.
MASKS = [
    (r'PUB_BLS_[\w-]*', 'KEY'), (r'\bv\d+\.\d+\.\d+\S*', 'VERSION'), (r'\b\d+(\.\d+)? (ms|s|min)\b', 'TIME'),
    (r'\b(leader|follower)\b(?= +\d)', 'ROLE'), (r'(?m)^\* ', ''), (r'(?<!\d)(?<!\d of )\d+(?!\d| of \d+ up)', '#'),
    (r'\s+', ' ')]


@dataclasses.dataclass
class Commands:
    # Pairs of a place and its commands.
    parts: list
    outputs: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Look:
    command: str
    output: str


def read(*names):
    """By heading, the `Commands` and the `Look`s in their order."""
    commands, looks = {}, {}
    for name in names:
        for section in re.split(r'^## ', (DOCUMENTATION / name).read_text(), flags=re.M)[1:]:
            heading = section.split('\n', 1)[0]
            for mark, kind, text in re.findall(f'^({MARK})?```(\\w*)\n(.*?)^```', section, flags=re.M | re.S):
                if kind == 'sh':
                    parts = [re.split(r'(?<!\\)\n', part.rstrip('\n')) for part in re.split(r'^# ', text, flags=re.M)[1:]]
                    commands.setdefault(heading, []).append(Commands([(lines[0].rstrip(':'), lines[1:]) for lines in parts]))
                elif mark and kind == 'text':
                    commands[heading][-1].outputs.append(text)
                elif mark and kind == 'console':
                    command, output = text.split('\n', 1)
                    looks.setdefault(heading, []).append(Look(command.removeprefix('$ '), output))
                else:
                    raise SystemExit(f'FAIL {name}, {heading}: a block that nothing checks')
    return commands, looks


def masked(text):
    for pattern, mask in MASKS:
        text = re.sub(pattern, mask, text)
    return text.strip()


def shows(page, real):
    """Whether the page has the real output. Its `...` stands for anything, and line breaks do not count."""
    pattern = re.escape(f' {masked(page)} ').replace(re.escape(' ... '), ' (.* )?').replace(re.escape('...'), '.*')
    return re.fullmatch(pattern, f' {masked(real)} ') is not None
