# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The pages that programs, manual pages, alerts and sample files name, each with the heading that they name there, or None."""
import functools
import re

from outputs import PROJECT

LOST = 'The active region is lost'
# By the first release that names them. Operators keep running old programs and old alert rules beside a new manual.
RELEASED = [
    # 382cbfb
    ('Documentation/operating.md', None), ('Documentation/nodeos.md', None),
    # 845ed18
    ('Documentation/operations.md', 'can_produce reasons'), ('Documentation/regions.md', LOST), ('Documentation/reference.md', None),
    # a1cdbd3
    *((f'Documentation/{name}.md', None) for name in ('checks', 'incidents', 'other-producers', 'setup', 'survivor', 'take-over')),
    ('incidents.md', None),
    # 81efd15
    ('Documentation/automation.md', None), ('packages.md', None),
    # 3bec6e6
    *((f'Documentation/guides/{name}.md', None)
      for name in ('automation', 'incidents', 'other-producers', 'restore', 'survivor', 'take-over')),
    *((f'Documentation/reference/{name}.md', None) for name in ('checks', 'nodeos', 'setup')),
    ('Documentation/guides/disaster-recovery.md', LOST), ('disaster-recovery.md', 'Finality is lost'), ('index.md', None)]
REFERENCE = re.compile(r"""(?:['"]([A-Z][\w ]+)\\?['"] in )?((?:Documentation/[\w/]*?)?[a-z-]+\.md)\b""")


@functools.cache
def present():
    """Those of this version."""
    files = [*PROJECT.glob('Config/*'), *PROJECT.glob('Man/Templates/*'), *PROJECT.glob('Sources/**/*.swift'), PROJECT / 'Packaging/install']
    found = {(path, heading or None) for file in files if file.is_file() for heading, path in REFERENCE.findall(file.read_text())}
    return sorted(found, key=str)
