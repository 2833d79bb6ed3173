# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Builds fast_clock.c, the library that gives programs a fast clock."""
import subprocess
import time
from pathlib import Path

from .workspace import Workspace


def library(workspace: Workspace, speed: int) -> Path:
    """All programs that preload it have the same time, which gains on the real one from now on."""
    file = workspace.folder / 'fast-clock.so'
    subprocess.run(['cc', '-O2', '-shared', '-fPIC', f'-DSPEED={speed}', f'-DORIGIN={time.monotonic_ns()}',
                    '-o', file, Path(__file__).with_suffix('.c')], check=True)
    return file
