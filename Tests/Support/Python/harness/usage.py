# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What the kernel has counted of a process."""
import os
import re
from pathlib import Path
from typing import Literal


def counter(pid: int, file: str, key: str) -> int:
    """A line of /proc/PID/FILE."""
    found = re.search(rf'^{key}:\s+(\d+)', Path(f'/proc/{pid}/{file}').read_text(), re.M)
    if not found:
        raise ProcessLookupError(f'process {pid} has no {key}, so it has probably ended')
    return int(found[1])


def megabytes(pid: int, kind: Literal['VmRSS', 'RssAnon', 'VmHWM']) -> float:
    """Its resident memory, the anonymous part of that, or its peak."""
    return counter(pid, 'status', kind) / 1024


def cpu_seconds(pid: int) -> float:
    user, system = Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf('SC_CLK_TCK')
