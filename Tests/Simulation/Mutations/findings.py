# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What has found each mutation before. It is tried first, which saves the search and proves nothing by itself."""
import pathlib

HEADER = "# What `find.py` tries first for each mutation. `find.py --record` writes this file."


class Findings:
    def __init__(self, file: pathlib.Path, names: list[str]) -> None:
        """`names` are all mutations. The findings of any other are dropped."""
        self.file, self.names = file, names
        self.trials = dict(line.split(": ", 1) for line in file.read_text().splitlines() if line and not line.startswith("#"))
        self.changed = 0

    def of(self, name: str) -> list[str]:
        return [self.trials[name]] if name in self.trials else []

    def note(self, name: str, trial: str) -> None:
        self.changed += self.trials.get(name) != trial
        self.trials[name] = trial

    def write(self) -> None:
        lines = [f"{name}: {self.trials[name]}" for name in self.names if name in self.trials]
        self.file.write_text("\n".join([HEADER, *lines, ""]))
