# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""The producers' turns. A turn is named by its first slot."""
import time

from harness.slots import sleep_until, slot_at

TURN = 12
GUARDED, PLAIN = 'bpb', 'bpe'


class Schedule:
    def __init__(self, length: int) -> None:
        # The system contract orders the producers by name.
        self.producers = ['bp' + chr(ord('a') + index) for index in range(length)]
        self.round = length * TURN

    def turn_after(self, slot: int, producer: str) -> int:
        return slot + 1 + (self.producers.index(producer) * TURN - slot - 1) % self.round

    def next_turn(self, producer: str, lead: int = 2) -> int:
        """The first turn that is more than `lead` slots away. nodeos begins a block a slot before its time."""
        return self.turn_after(slot_at(time.time()) + lead, producer)

    def wait_for_slot(self, producer: str, place: int) -> int:
        """Sleeps until `place` slots after the start of a turn, and returns that turn."""
        turn = self.next_turn(producer, lead=-place)
        sleep_until(turn + place)
        return turn
