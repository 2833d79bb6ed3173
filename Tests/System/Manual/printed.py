# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The pages that programs, manual pages, alerts and sample files name, each with the heading that they name there, or None."""
import functools
import re

from outputs import PROJECT

REFERENCE = re.compile(r"""(?:['"]([A-Z][\w ]+)\\?['"] in )?((?:Documentation/[\w/]*?)?[a-z-]+\.md)\b""")


@functools.cache
def present():
    files = [*PROJECT.glob('Config/*'), *PROJECT.glob('Man/Templates/*'), *PROJECT.glob('Sources/**/*.swift'), PROJECT / 'Packaging/install']
    found = {(path, heading or None) for file in files if file.is_file() for heading, path in REFERENCE.findall(file.read_text())}
    return sorted(found, key=str)
