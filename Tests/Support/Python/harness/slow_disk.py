# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Builds slow_disk.c, the library that makes a nodeos as slow as a large state does."""
import subprocess
from pathlib import Path

from .workspace import Workspace

START_SECONDS = 15


def library(workspace: Workspace, slows_writes: bool = False) -> Path:
    """With `slows_writes`, nodeos is also slow to write a snapshot and to stop."""
    file = workspace.folder / ('slow-writes.so' if slows_writes else 'slow-start.so')
    if not file.exists():
        subprocess.run(['cc', '-shared', '-fPIC', f'-DSTART_SECONDS={START_SECONDS}', f'-DSLOWS_WRITES={slows_writes:d}',
                        '-o', file, Path(__file__).with_suffix('.c')], check=True)
        file.chmod(0o755)
    return file
