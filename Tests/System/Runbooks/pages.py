# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Reads the commands and outputs of the pages, and compares real outputs with them.

- An `sh` block has commands. A comment in it says where the commands below it run. A backslash continues a line.
- A `text` block below the comment MARK is the whole output of one command of the `sh` block before it.
- A `yaml` or `ini` block that begins with a comment of an absolute path is that file.
- A `console` block below that comment has a command that only looks, after `$`, and its output.

A section that is executed may have no other block, except those that Tests/System/Manual/run checks.
"""
import dataclasses
import re
from pathlib import Path

DOCUMENTATION = Path(__file__).resolve().parents[3] / 'Documentation/guides'
MARK = '<!-- runbook output -->\n'
# What the other sections refer to.
OPEN_PORTS, COPY = 'Open the ports', 'Copy a file to a machine'
# `compose` executes this one.
COMPOSE = 'Run nodeos with Compose'
# Every runbook has these headings, so the tests put its title before them, as in 'Quorum lost: Check'.
COMMON = ('Symptom', 'Danger', 'Steps', 'Check', 'If it fails')
# The sections that are executed, by page. None stands for all of them.
SECTIONS = {
    'take-over.md': None, 'members.md': None, 'quorum-lost.md': None, 'disks-lost.md': None,
    'troubleshooting.md': ('Two groups have formed',), 'recovery.md': ('What prodha survive does', 'Leave prodha without a quorum'),
    'setup-details.md': ('Files that were written by hand',),
    'disaster-recovery.md': ('Add a region', 'Drill'),
    'install.md': (OPEN_PORTS,), 'containers.md': (COMPOSE,),
    'operations.md': (COPY, 'Change config.ini', 'Change group.yaml', 'Upgrade nodeos', 'A test network was reset'),
    'security.md': ('Let a login inspect the group', 'Rotate the signing key', 'Rotate the finalizer keys', 'Renew the certificates'),
    'upgrading.md': ('Leave prodha', 'Go back')}
# `first-day` executes both of these, and `run` all sections but the second.
TAKE_OVER = ('4. Start the witness and the backup', '5. Let the group wait for the producer', '6. Restart the producer')
ONLY_FIRST_DAY = (
    '1. Make the files', '2. Register the finalizer keys', '3. Switch off the failover script', '7. Check the group',
    'Go back')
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


def sections():
    """The text of each section that is executed, by its heading."""
    found = {}
    for page in sorted(DOCUMENTATION.parent.glob('*/*.md')):
        wanted = SECTIONS.get(page.name, ())
        start, *parts = re.split(r'^## ', page.read_text(), flags=re.M)
        title = start.partition('\n')[0].removeprefix('# ')
        texts = {f'{title}: {heading}' if heading in COMMON else heading: text for heading, text in (part.split('\n', 1) for part in parts)}
        if missing := set(wanted or ()) - set(texts):
            raise SystemExit(f'FAIL {page.name} lacks {sorted(missing)}')
        for heading, text in texts.items():
            if wanted is not None and heading not in wanted:
                if MARK in text:
                    raise SystemExit(f'FAIL {page.name}, {heading}: an output that nothing compares')
            elif found.setdefault(heading, text) != text:
                raise SystemExit(f'FAIL two pages have the section {heading}')
    return found


def files(heading):
    """The files that a section shows, by their paths."""
    return dict(re.findall(r'^```(?:yaml|ini)\n# (/\S+)\n(.*?)^```', sections()[heading], flags=re.M | re.S))


def read():
    """By heading, the `Commands` and the `Look`s in their order."""
    commands, looks = {}, {}
    for heading, section in sections().items():
        for mark, kind, text in re.findall(f'^({MARK}|<!-- output: .*?-->\n)?```(\\w*)\n(.*?)^```', section, flags=re.M | re.S):
            if mark not in ('', MARK) or kind in ('yaml', 'ini') and text.startswith('# /'):
                continue
            if kind == 'sh' and text.startswith('# '):
                parts = [re.split(r'(?<!\\)\n', part.rstrip('\n')) for part in re.split(r'^# ', text, flags=re.M)[1:]]
                commands.setdefault(heading, []).append(Commands([(lines[0].rstrip(':'), lines[1:]) for lines in parts]))
            elif mark and kind == 'text':
                commands[heading][-1].outputs.append(text)
            elif mark and kind == 'console':
                command, output = text.split('\n', 1)
                looks.setdefault(heading, []).append(Look(command.removeprefix('$ '), output))
            else:
                raise SystemExit(f'FAIL {heading}: a block that nothing checks')
    return commands, looks


def masked(text):
    for pattern, mask in MASKS:
        text = re.sub(pattern, mask, text)
    return text.strip()


def shows(page, real):
    """Whether the page has the real output. Its `...` stands for anything, and line breaks do not count."""
    pattern = re.escape(f' {masked(page)} ').replace(re.escape(' ... '), ' (.* )?').replace(re.escape('...'), '.*')
    return re.fullmatch(pattern, f' {masked(real)} ') is not None
