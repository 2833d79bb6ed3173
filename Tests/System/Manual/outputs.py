# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The blocks of the manual that show a real output, and how they are compared with a run.

Such a block follows a line `<!-- output: NAME -->`. Its lines that begin with `$ ` are commands, and the others their output.
A line `...` stands for lines that are left out. In a `Shell`, what follows a prompt of the console is typed there.
"""
import pathlib
import re

PROJECT = pathlib.Path(__file__).resolve().parents[3]
INDEX = PROJECT / 'Documentation/README.md'
PAGES = [PROJECT / 'README.md', *sorted(PROJECT.glob('Documentation/*/*.md'))]
BLOCK = re.compile(r'^<!-- output: ([\w-]+) -->\n```\w+\n(.*?)^```$', re.M | re.S)
ANSWER = re.compile(r'^\w+/\d+ [^>\n]*> (.+)', re.M)
# The pages leave it out, because the commit of a recording need not stay in the history.
COMMIT = r'((?<=\d\+)|(?<=\(commit ))([0-9a-f]{7}\b|unknown|\.\.\.)'
# The machines of a run have nodeos's sockets in their own folders.
SOCKETS = r'(?<=unix:)/\S+(?=/\w+-\d+/api\.sock)'
# What differs from run to run, and is removed in this order: commits, sockets, versions of nodeos, ids, times, numbers, plurals, what
# depends on the leader or on the layout of the history, and the titles of the columns that give way to longer values.
VARYING = [
    # The estimate of a switch is the gap that the last drill has measured.
    r'No time slot should(?= go)|About \d+ time slots? will(?= go)',
    COMMIT, SOCKETS, r'\bv\d+\.\d+\.\d+\S*', r'\b[0-9a-f]{16,}\b|\b[0-9a-f]{8}(?= prodhademo)', r'\b\d[\d.]* (ms|s|min|h|d)\b',
    r'\d+([.,:]\d+)*', r'(?<!\S)[-?](?!\S)', r'((?<=slot)|(?<=block)|(?<=transaction))s\b',
    r' by way of( peer)?|\b(result|who|reason):|;',
    r'\b(lease|commit|links|uptime)\b(?=( (commit|lag|head|links|version|uptime|nodeos|age|release))* state\b)',
]
# Only some runs have this, so no page may show it.
BY_CHANCE = re.compile(r'^- \d+ time slots? went without a block.*\n(  .*\n)*', re.M)


def words(text):
    """Line breaks do not count, because a longer number moves them."""
    text = ' '.join(text.split())
    for pattern in VARYING:
        text = re.sub(pattern, '', text)
    return ' '.join(text.split())


def first_missing(shown, printed):
    """The first line or clause of `shown` that `printed` lacks, or None. A run may print more, such as a further finding."""
    rest = words(printed)
    # What is removed as a whole must not be split between two lines.
    joined = re.sub(r'(?<=\d)\n *(?=(ms|s|min)\b)|((?<= by)|(?<= way)|(?<= way of))\n *', ' ', shown)
    for line in re.split(r'\n|(?<=,) ', joined):
        if words(line) in ('', '...'):
            continue
        _, found, rest = rest.partition(words(line))
        if not found:
            return line
    return None


def excerpt(text, keep, cut):
    """The lines that match `keep` and are in no match of `cut`, with `...` in the place of the others."""
    text = re.sub(COMMIT, '...', BY_CHANCE.sub('', text))
    text = re.sub(SOCKETS, '/run/prodha-nodeos', text)
    for pattern in cut:
        text = re.sub(pattern, '...\n', text, flags=re.M)
    lines = []
    for line in text.splitlines():
        if line != '...' and re.search(keep, line):
            lines.append(line)
        elif lines[-1:] != ['...']:
            lines.append('...')
    return ''.join(line + '\n' for line in lines)


class Block:
    def __init__(self, page, name, text):
        self.page, self.name = page, name
        # Pairs of a command and its output. The command is None in a block that has only output.
        parts = re.split(r'^\$ (.*)\n', text, flags=re.M)
        self.steps = list(zip(parts[1::2], parts[2::2], strict=True)) or [(None, text)]

    def write(self, outputs):
        text = ''.join((f'$ {command}\n' if command else '') + output
                       for (command, _), output in zip(self.steps, outputs, strict=True))
        page = self.page.read_text()
        found = next(match for match in BLOCK.finditer(page) if match[1] == self.name)
        self.page.write_text(page[:found.start(2)] + text + page[found.end(2):])


def blocks():
    found = {}
    for page in PAGES:
        for name, text in BLOCK.findall(page.read_text()):
            if name in found:
                raise SystemExit(f'FAIL two blocks are called {name}')
            found[name] = Block(page, name, text)
    return found
