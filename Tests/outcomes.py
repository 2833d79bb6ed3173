# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Reads the xUnit report of Swift Testing, and decides whether a failed run may be repeated."""
import dataclasses
import pathlib
import re
import xml.etree.ElementTree

# How a report begins the error `SetUpTimedOut` of Harness/Waiting.swift.
SET_UP_TIMED_OUT = "Caught error: set-up timed out: "
# If more tests than this cannot set themselves up, a busy machine is not the cause.
MOST_RETRIED = 10
# The last line of a run by Swift Testing.
CLOSING = re.compile(r"Test run with \d+ tests?.* (?:passed|failed) after .*")


@dataclasses.dataclass
class Outcome:
    """The results of one test process. Tests are named as `--filter` expects."""

    passed: int = 0
    # The messages of each failed test.
    failures: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # The reason for each skipped test.
    skipped: dict[str, str] = dataclasses.field(default_factory=dict)
    # How long each passed test took.
    seconds: dict[str, float] = dataclasses.field(default_factory=dict)
    # None if the process crashed or was killed.
    closing: str | None = None

    @classmethod
    def read(cls, report: pathlib.Path, output: str) -> "Outcome":
        try:
            cases = list(xml.etree.ElementTree.parse(report).iter("testcase"))
        except (OSError, xml.etree.ElementTree.ParseError):
            return cls()
        outcome = cls(closing=next(reversed(CLOSING.findall(output)), None))
        for case in cases:
            # The report separates nested suites with full stops, and the filter with slashes.
            target, *suites = case.get("classname", "").split(".")
            name = f"{target}." + "/".join([*suites, case.get("name", "")])
            if failures := case.findall("failure"):
                outcome.failures.setdefault(name, []).extend(failure.get("message", "") for failure in failures)
            elif (skipped := case.find("skipped")) is not None:
                outcome.skipped[name] = (skipped.text or "").strip() or "no reason was given"
            else:
                outcome.passed += 1
                outcome.seconds[name] = float(case.get("time", 0))
        return outcome

    @property
    def may_be_retried(self) -> bool:
        """True only if every issue of the run is a time-out of a test's set-up."""
        messages = [message for messages in self.failures.values() for message in messages]
        # An issue that is recorded outside of a test is counted only in the last line.
        issues = re.search(r" with (\d+) issues?\b", self.closing or "")
        return (
            issues is not None
            and int(issues.group(1)) == len(messages)
            and 0 < len(self.failures) <= MOST_RETRIED
            and all(message.startswith(SET_UP_TIMED_OUT) for message in messages)
        )
