# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""How a script fails, counts its checks and shows its progress."""
import contextlib
import sys
import time
from collections.abc import Iterator


class Failure(RuntimeError):
    def __init__(self, what: str, facts: object = '') -> None:
        super().__init__(what if facts == '' else f'{what}: {facts}')


class Unavailable(Exception):
    """This computer lacks something that the test needs."""


def require(what: str, holds: object, facts: object = '') -> None:
    if not holds:
        raise Failure(what, facts)


def say(text: str) -> None:
    """The time is UTC, as in the logs of nodeos and prodha."""
    print(time.strftime('%T', time.gmtime()), text, file=sys.stderr, flush=True)


class Tally:
    def __init__(self) -> None:
        self.passed = self.failed = 0

    def ok(self, what: str) -> None:
        self.passed += 1
        print(f'ok   {what}', flush=True)

    def fail(self, what: str) -> None:
        """The test continues."""
        self.failed += 1
        print(f'FAIL {what}', flush=True)

    def leave_out(self, reason: str) -> None:
        """Tests/run reports it as a skipped test."""
        print(f'left out: {reason}', flush=True)

    def check(self, what: str, holds: object, facts: object = '') -> None:
        require(what, holds, facts)
        self.ok(what)

    @contextlib.contextmanager
    def reported(self) -> Iterator[None]:
        """Surrounds a whole test, and ends the program with the line that Tests/run reads."""
        try:
            yield
        except Failure as failure:
            self.fail(str(failure))
        except Unavailable as reason:
            self.leave_out(str(reason))
        print(f'{self.passed} passed, {self.failed} failed')
        sys.exit(1 if self.failed else 0)
