# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""What has found each mutation before. It is tried first, which saves the search and proves nothing by itself."""
import pathlib
import re
import sys

HEADER = "# What `find.py` tries first for each mutation. `find.py --record` writes this file."
LINE = re.compile(r"([\w-]+): (seed \d+|(?:scenario|moment) [\w-]+|\w+\([\w:]*\))")


class Findings:
    def __init__(self, file: pathlib.Path, names: list[str]) -> None:
        """`names` are all mutations. The findings of any other are dropped."""
        self.file, self.names = file, names
        self.trials: dict[str, str] = {}
        self.changed = 0
        for number, line in enumerate(file.read_text().splitlines(), 1):
            if found := LINE.fullmatch(line):
                self.trials[found[1]] = found[2]
            elif line and not line.startswith("#"):
                sys.exit(f"{file}:{number}: not a mutation with its seed, scenario, moment or test; delete the line")

    def of(self, name: str, is_unit_test: bool = False) -> list[str]:
        """A mutation that has moved to another list has a finding of the other kind, which is ignored."""
        trial = self.trials.get(name)
        return [trial] if trial and trial.endswith(")") == is_unit_test else []

    def note(self, name: str, trial: str) -> None:
        self.changed += self.trials.get(name) != trial
        self.trials[name] = trial

    def write(self) -> None:
        lines = [f"{name}: {self.trials[name]}" for name in self.names if name in self.trials]
        self.file.write_text("\n".join([HEADER, *lines, ""]))
