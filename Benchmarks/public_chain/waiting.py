# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Waiting for a condition, and telling how far a run is."""
import http.client
import sys
import time
from collections.abc import Callable
from typing import TypeVar

Value = TypeVar('Value')
# What a call raises while a program starts, stops or refuses.
NO_ANSWER = (OSError, ValueError, http.client.HTTPException)


def until(what: str, look: Callable[[], Value | None], within: float = 60, every: float = 0.2) -> Value:
    """The first true value of `look`. A call without an answer counts as not yet."""
    end, cause = time.monotonic() + within, ''
    while time.monotonic() < end:
        try:
            if value := look():
                return value
            cause = ''
        except NO_ANSWER as error:
            cause = f' ({error})'
        time.sleep(every)
    raise RuntimeError(f'waited {within:.0f} s until {what}{cause}')


def say(text: str) -> None:
    """The time is UTC, as in the logs of nodeos and prodha."""
    print(time.strftime('%T', time.gmtime()), text, file=sys.stderr, flush=True)
