# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Keys that are derived from a label. Anybody can compute them, so they are for tests only."""
import base64
import hashlib

from . import antelope

# The field and the generator of the group G1 of BLS12-381.
BLS_PRIME = 0x1A0111EA397FE69A4B1BA7B6434BACD764774B84F38512BF6730D2A0F6B0F6241EABFFFEB153FFFFB9FEFFFFFFFFAAAB
BLS_GENERATOR = (
    0x17F1D3A73197D7942695638C4FA9AC0FC3688C4F9774B905A14E3A3F171BAC586C55E83FF97A1AEFFB3AF00ADB22C6BB,
    0x08B3F481E3AAA0F1A09E30ED741D8AE4FCF5E095D5D00AF600DB18CB2C04B3EDD03CC744A2888AE40CAA232946C5E7E1)


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def with_checksum(data: bytes) -> bytes:
    return data + hashlib.new('ripemd160', data).digest()[:4]


def secret_of(label: str) -> int:
    """31 bytes are below the order of both curves."""
    return int.from_bytes(sha256(label.encode())[:31], 'big')


class SigningKey:
    """The key with which a producer signs blocks."""

    def __init__(self, label: str) -> None:
        secret = secret_of(f'signing key {label}')
        x, y = antelope.multiply(secret)
        self.public: bytes = bytes([2 + y % 2]) + x.to_bytes(32, 'big')
        private = b'\x80' + secret.to_bytes(32, 'big')
        self.secret = secret
        self.public_text = f'EOS{antelope.base58_encode(with_checksum(self.public))}'
        self.private_text: str = antelope.base58_encode(private + sha256(sha256(private))[:4])
        self.provider = f'{self.public_text}=KEY:{self.private_text}'


def bls_add(a: tuple[int, int], b: tuple[int, int]) -> tuple[int, int]:
    rise, run = (3 * a[0] * a[0], 2 * a[1]) if a == b else (b[1] - a[1], b[0] - a[0])
    slope = rise * pow(run, -1, BLS_PRIME)
    x = (slope * slope - a[0] - b[0]) % BLS_PRIME
    return x, (slope * (a[0] - x) - a[1]) % BLS_PRIME


def bls_text(data: bytes) -> str:
    return base64.urlsafe_b64encode(with_checksum(data)).decode().rstrip('=')


def bls_bytes(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + '===')[:-4]


class FinalizerKey:
    """The key with which a nodeos votes under Savanna."""

    def __init__(self, label: str = '', private_text: str = '') -> None:
        given = int.from_bytes(bls_bytes(private_text.removeprefix('PVT_BLS_')), 'little')
        secret, point = given or secret_of(f'finalizer key {label}'), BLS_GENERATOR
        for bit in f'{secret:b}'[1:]:
            point = bls_add(point, point)
            if bit == '1':
                point = bls_add(point, BLS_GENERATOR)
        self.public = b''.join(coordinate.to_bytes(48, 'little') for coordinate in point)
        self.public_text = f'PUB_BLS_{bls_text(self.public)}'
        self.private_text = f'PVT_BLS_{bls_text(secret.to_bytes(32, "little"))}'
        self.provider = f'{self.public_text}=KEY:{self.private_text}'
