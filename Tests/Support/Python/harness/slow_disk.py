# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Builds slow_disk.c, the library that makes a nodeos as slow as a large state does."""
import subprocess
from pathlib import Path

from .workspace import Workspace

START_SECONDS = 15


def library(workspace: Workspace, slows_writes: bool = False, start_seconds: int = START_SECONDS) -> Path:
    """With `slows_writes`, nodeos is also slow to write a snapshot and to stop."""
    file = workspace.folder / f'slow-{"writes" if slows_writes else "start"}-{start_seconds}.so'
    if not file.exists():
        subprocess.run(['cc', '-shared', '-fPIC', f'-DSTART_SECONDS={start_seconds}', f'-DSLOWS_WRITES={slows_writes:d}',
                        '-o', file, Path(__file__).with_suffix('.c')], check=True)
        file.chmod(0o755)
    return file
