# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Makes the README's table of figures from the tables of performance.md."""
import re

from outputs import PROJECT

TABLE = re.compile(r'(?:^\|.*\n)+', re.M)


def cell(row, column):
    """The one cell of performance.md with these titles."""
    found = []
    for table in TABLE.findall((PROJECT / 'Documentation/reference/performance.md').read_text()):
        titles, _, *rows = ([text.strip(' *`') for text in line.split('|')[1:-1]] for line in table.splitlines())
        found += [cells[titles.index(column)] for cells in rows if cells[0] == row and column in titles]
    if len(found) != 1:
        raise SystemExit(f'FAIL performance.md has {len(found)} cells in a row "{row}" and a column "{column}"')
    return found[0]


def table():
    def failure(kind):
        return 'all, until a backup takes over', cell(kind, 'Spring with Savanna')

    def both(row):
        return cell(row, 'plain nodeos'), cell(row, 'with prodha')
    rows = [
        ("slots missed when the producing machine's processes are killed", *failure('both are killed')),
        ('slots missed when that machine is cut off', *failure('the machine is cut off')),
        ('slots missed when its nodeos hangs', *failure('nodeos hangs')),
        ("slots missed in a sole producer's planned switch between regions", 'no such command', cell('sole', 'result')),
        ('time from a forced switch to the first block', 'no such command', cell('forced', 'result')),
        ("blocks kept as one of 21 producers, while the group's machines fail and restart", *both('soak')),
        ('time to commit a block of 256 KB to the group', 'none', cell('prodha', 'median')),
        ('small transactions a second, from 1,000 clients', *(cell('small transactions, leader', title) for title in ('plain nodeos', 'a second')))]
    return '| | plain nodeos | with prodha |\n|---|---|---|\n' + ''.join(f'| {" | ".join(row)} |\n' for row in rows)


def differences():
    if table() not in TABLE.findall((PROJECT / 'README.md').read_text()):
        yield f"the README's figures differ from performance.md; its table must be\n{table()}"
