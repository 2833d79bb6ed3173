# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Waiting for a condition."""
import http.client
import time
from collections.abc import Callable
from typing import TypeVar

from .results import Failure

Value = TypeVar('Value')
# What a call raises while a program starts, stops or refuses.
NO_ANSWER = (OSError, ValueError, http.client.HTTPException)
# Seconds, for whatever must come about.
PATIENCE = 60


def eventually(what: str, look: Callable[[], tuple[Value | None, object]], within: float = PATIENCE, every: float = 0.2) -> Value:
    """Returns the first true value of `look`, which pairs each value with the facts for a failure's message.

    A call without an answer counts as not yet.
    """
    end = time.monotonic() + within
    while True:
        try:
            value, facts = look()
        except NO_ANSWER as error:
            value, facts = None, repr(error)
        if value:
            return value
        if time.monotonic() > end:
            raise Failure(f'waited {within:.0f} s until {what}', facts)
        time.sleep(every)


def until(what: str, look: Callable[[], Value | None], within: float = PATIENCE, every: float = 0.2) -> Value:
    """The same for a `look` that returns only the value."""
    return eventually(what, lambda: (look(), ''), within, every)
