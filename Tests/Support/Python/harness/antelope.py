# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Signed transactions with the standard library alone: EOSIO's well-known development key makes
accounts. Never use that key for anything of value."""
import functools
import hashlib
import hmac
import json
import struct
from collections.abc import Sequence
from typing import Any

# The arguments of `pack_action`.
Action = tuple[Any, ...]
# Two affine or three Jacobian coordinates.
Point = tuple[int, ...]
INFINITY: Point = ()

P = 2**256 - 2**32 - 977
N = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
G: Point = (
    0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
    0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)
ALPHABET = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz'
PUBLIC = 'EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV'
PRIVATE = '5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3'


def base58_decode(text: str) -> bytes:
    number = 0
    for letter in text:
        number = number * 58 + ALPHABET.index(letter)
    return number.to_bytes((number.bit_length() + 7) // 8, 'big')


def base58_encode(data: bytes) -> str:
    number, text = int.from_bytes(data, 'big'), ''
    while number:
        number, digit = divmod(number, 58)
        text = ALPHABET[digit] + text
    return '1' * (len(data) - len(data.lstrip(b'\0'))) + text


SECRET = int.from_bytes(base58_decode(PRIVATE)[1:33], 'big')
PUBLIC_BYTES = base58_decode(PUBLIC[3:])[:33]


def add(p: Point, q: Point) -> Point:
    """Of two points in Jacobian coordinates; q has z = 1."""
    if p == INFINITY:
        return (q[0], q[1], 1)
    x1, y1, z1 = p
    z2 = z1 * z1 % P
    u, s = q[0] * z2 % P, q[1] * z2 * z1 % P
    h, r = (u - x1) % P, (s - y1) % P
    if not h:
        return double(p) if not r else INFINITY
    h2 = h * h % P
    h3, v = h * h2 % P, x1 * h2 % P
    x = (r * r - h3 - 2 * v) % P
    return (x, (r * (v - x) - y1 * h3) % P, z1 * h % P)


def double(p: Point) -> Point:
    x, y, z = p
    s = 4 * x * y * y % P
    m = 3 * x * x % P
    nx = (m * m - 2 * s) % P
    return (nx, (m * (s - nx) - 8 * pow(y, 4, P)) % P, 2 * y * z % P)


def affine(p: Point) -> Point:
    inverse = pow(p[2], -1, P)
    square = inverse * inverse % P
    return (p[0] * square % P, p[1] * square * inverse % P)


def make_table() -> list[list[Point]]:
    """Multiples 1 to 255 of the base point times 256 to the power of each position."""
    table, base = [], G
    for _ in range(32):
        row, point = [INFINITY], INFINITY
        for _ in range(255):
            point = add(point, base)
            row.append(affine(point))
        table.append(row)
        base = affine(add(point, base))
    return table


TABLE = make_table()


def multiply(k: int) -> Point:
    point = INFINITY
    for position in range(32):
        digit = k >> 8 * position & 255
        if digit:
            point = add(point, TABLE[position][digit])
    return affine(point)


@functools.lru_cache
def nonce(seed: bytes) -> tuple[int, Point]:
    """The inverse of the nonce, and its point."""
    k = int.from_bytes(seed, 'big') % N
    return pow(k, -1, N), multiply(k)


def sign(digest: bytes, secret: int = SECRET, reuses_nonce: bool = False) -> str:
    """A canonical, recoverable signature as nodeos wants it. `reuses_nonce` is much faster, and reveals the secret."""
    attempt = 0
    while True:
        seed = hmac.new(secret.to_bytes(32, 'big'), (b'' if reuses_nonce else digest) + bytes([attempt]), hashlib.sha256).digest()
        attempt += 1
        inverse, (x, y) = nonce(seed)
        r = x % N
        s = inverse * (int.from_bytes(digest, 'big') + r * secret) % N
        odd = y & 1
        if s > N // 2:
            s, odd = N - s, odd ^ 1
        rs = r.to_bytes(32, 'big') + s.to_bytes(32, 'big')
        if x < N and not (rs[0] & 0x80 or rs[0] == 0 and not rs[1] & 0x80 or rs[32] & 0x80
                          or rs[32] == 0 and not rs[33] & 0x80):
            data = bytes([31 + odd]) + rs
            return 'SIG_K1_' + base58_encode(data + hashlib.new('ripemd160', data + b'K1').digest()[:4])


def name(text: str) -> bytes:
    value = 0
    for i, c in enumerate(text.ljust(12, '.')):
        symbol = 0 if c == '.' else ord(c) - ord('a') + 6 if c.isalpha() else ord(c) - ord('0')
        value |= symbol << (64 - 5 * (i + 1))
    return struct.pack('<Q', value)


def account(number: int) -> str:
    letters, text = 'abcdefghijklmnopqrstuvwxyz12345', ''
    for _ in range(10):
        number, digit = divmod(number, 31)
        text = letters[digit] + text
    return 'tx' + text


def varuint(number: int) -> bytes:
    """As LEB128."""
    head = b''
    while number > 127:
        number, head = number >> 7, head + bytes([number & 127 | 128])
    return head + bytes([number])


def sized(data: bytes) -> bytes:
    """The bytes, after their length."""
    return varuint(len(data)) + data


def account_action(text: str) -> Action:
    authority = struct.pack('<I', 1) + b'\1\0' + PUBLIC_BYTES + struct.pack('<H', 1) + b'\0\0'
    return 'newaccount', name('eosio') + name(text) + authority + authority


def new_account(chain_id: bytes, block_id: bytes, expiration: int, number: int) -> tuple[str, bytes]:
    """Id and body of push_transaction: `eosio` makes account number `number`."""
    return transaction(chain_id, block_id, expiration, [account_action(account(number))])


def pack_action(action: str, data: bytes, contract: str = 'eosio', actor: str = 'eosio') -> bytes:
    return name(contract) + name(action) + b'\1' + name(actor) + name('active') + sized(data)


def pack_transaction(block_id: bytes, expiration: int, actions: Sequence[Action]) -> bytes:
    """Each action is a tuple of the arguments of `pack_action`."""
    header = struct.pack('<IHI', expiration, int.from_bytes(block_id[2:4], 'big'), struct.unpack('<I', block_id[8:12])[0])
    return header + b'\0\0\0\0' + bytes([len(actions)]) + b''.join(pack_action(*action) for action in actions) + b'\0'


def transaction(chain_id: bytes, block_id: bytes, expiration: int, actions: Sequence[Action], reuses_nonce: bool = False) -> tuple[str, bytes]:
    """Id and body of push_transaction, for actions as `pack_transaction` takes them."""
    packed = pack_transaction(block_id, expiration, actions)
    signature = sign(hashlib.sha256(chain_id + packed + bytes(32)).digest(), reuses_nonce=reuses_nonce)
    body = ('{"signatures":["%s"],"compression":"none","packed_context_free_data":"","packed_trx":"%s"}'
            % (signature, packed.hex()))
    return hashlib.sha256(packed).hexdigest(), body.encode()


def queue_message(body: bytes) -> bytes:
    """The same transaction as a `packed_transaction_v0` for the message queue."""
    packed = json.loads(body)
    signature = base58_decode(packed['signatures'][0].removeprefix('SIG_K1_'))[:-4]
    return b'\0\1\0' + signature + b'\0\0' + sized(bytes.fromhex(packed['packed_trx']))


def set_code(account: str, module: bytes) -> Action:
    return 'setcode', name(account) + b'\0\0' + sized(module), 'eosio', account


# WebAssembly: types, and arguments as a type and the instructions that give the value.
I32, I64 = b'\x7f', b'\x7e'
ADDRESS, SIZE, ZERO = (I32, b'\x41\x10'), (I32, b'\x10\0'), (I64, b'\x42\0')


def contract(function: str, arguments: list[tuple[bytes, bytes]], result: bytes = b'', account: str = 'eosio') -> Action:
    """The action that gives `account` a contract which passes the data of its nameless action to a function of the host."""
    def section(number: int, *items: bytes) -> bytes:
        return bytes([number]) + sized(bytes([len(items)]) + b''.join(items))
    types = [(b'', I32), (I32 * 2, I32), (b''.join(kind for kind, _ in arguments), result), (I64 * 3, b'')]
    imports = [b'action_data_size', b'read_action_data', function.encode()]
    if_nameless, read = b'\x20\2\x50\4\x40', ADDRESS[1] + SIZE[1] + b'\x10\1\x1a'
    call = b''.join(code for _, code in arguments) + b'\x10\2' + (b'\x1a' if result else b'')
    module = (b'\0asm\1\0\0\0' + section(1, *(b'\x60' + sized(takes) + sized(gives) for takes, gives in types))
              + section(2, *(sized(b'env') + sized(text) + bytes([0, at]) for at, text in enumerate(imports)))
              + section(3, b'\3') + section(5, b'\0\1') + section(7, sized(b'apply') + b'\0\3')
              + section(10, sized(b'\0' + if_nameless + read + call + b'\x0b\x0b')))
    return set_code(account, module)
