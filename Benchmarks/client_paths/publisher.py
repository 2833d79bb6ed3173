# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Fills the broker's queue by AMQP 0-9-1, because its HTTP API takes only a few hundred messages a second."""
import socket
import struct

from harness.broker import PASSWORD, QUEUE, USER, Broker
from harness.workspace import LOOPBACK

FRAME_BYTES = 131_072
METHOD, HEADER, BODY = 1, 2, 3


def short(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def frame(kind: int, channel: int, payload: bytes) -> bytes:
    return struct.pack('>BHI', kind, channel, len(payload)) + payload + b'\xce'


def method(channel: int, group: int, number: int, arguments: bytes) -> bytes:
    return frame(METHOD, channel, struct.pack('>HH', group, number) + arguments)


def publish(broker: Broker, messages: list[bytes]) -> None:
    """Returns when the broker has confirmed all of them."""
    with broker.machine.entered():
        link = socket.create_connection((LOOPBACK, broker.port), 120)
    with link, link.makefile('rb') as stream:
        def exchange(request: bytes) -> bytes:
            link.sendall(request)
            return stream.read(struct.unpack('>BHI', stream.read(7))[2] + 1)
        login = f'\0{USER}\0{PASSWORD}'.encode()
        exchange(b'AMQP\0\0\x09\1')
        exchange(method(0, 10, 11, bytes(4) + short('PLAIN') + struct.pack('>I', len(login)) + login + short('en_US')))
        exchange(method(0, 10, 31, struct.pack('>HIH', 1, FRAME_BYTES, 0)) + method(0, 10, 40, short('/') + bytes(2)))
        exchange(method(1, 20, 10, bytes(1)))
        exchange(method(1, 85, 10, bytes(1)))
        room = FRAME_BYTES - 8
        for message in messages:
            link.sendall(
                method(1, 60, 40, bytes(3) + short(QUEUE) + bytes(1)) + frame(HEADER, 1, struct.pack('>HHQH', 60, 0, len(message), 0))
                + b''.join(frame(BODY, 1, message[at:at + room]) for at in range(0, len(message), room)))
        while struct.unpack('>HHQ', exchange(b'')[:12]) != (60, 80, len(messages)):
            pass
