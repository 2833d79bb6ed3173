#!/usr/bin/env python3
"""Records real blocks and a piece of a real p2p stream from a fresh nodeos, for the tests of the chain's formats.

    record-blocks.py NODEOS_BIN_DIR OUT_DIR [--blocks 300]

Starts NODEOS_BIN_DIR/nodeos on loopback as the one producer of a new chain in a temporary directory and makes it write
every shape of block that an operator's chain has: newaccount transactions plain and zlib-compressed, a context-free
action, a delayed transaction (its receipt and, later, the receipt that names it by id alone), new producers in the
legacy header field, protocol features and a new schedule in header extensions. The packed bytes come over p2p, since
HTTP answers in JSON; what the node itself says about each block comes from /v1/chain/get_block.

Takes about three minutes. PRODHA_KEEP=1 keeps nodeos's log.
"""
import argparse
import hashlib
import os
import socket
import struct
import sys
import time
import zlib
from datetime import datetime, timezone
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[4] / 'Tests/Support/Python'))
from harness import p2p
from harness.antelope import PUBLIC_BYTES, sign
from harness.machine import Machine
from harness.nodeos import Nodeos
from harness.workspace import Workspace

PREACTIVATE_FEATURE = '0ec7e080177b2c02b278d5088611686b49d739925a92d9bfcacd7fc6b74053bd'
WTMSIG_BLOCK_SIGNATURES = '299dcb6af692324b899b39f16d5a530a33062804e41f09dc97e9f156b4476707'


# ---- formats -------------------------------------------------------------------------------------------------------

def varuint(value):
    out = bytearray()
    while True:
        out.append(value & 0x7f | (0x80 if value > 0x7f else 0))
        value >>= 7
        if not value:
            return bytes(out)


def counted(data):
    return varuint(len(data)) + data


def name_value(text):
    alphabet = '.12345abcdefghijklmnopqrstuvwxyz'
    value = 0
    for i, letter in enumerate(text):
        value |= alphabet.index(letter) << (59 - 5 * i)
    return value


def name(text):
    return struct.pack('<Q', name_value(text))


def action(what, data, authorised=True):
    who = b'\1' + name('eosio') + name('active') if authorised else b'\0'
    return name('eosio') + name(what) + who + counted(data)


def transaction(info, actions, free_actions=(), free_data=(), delay_s=0, compress=False):
    """A signed transaction as push_transaction takes it."""
    head_time = datetime.fromisoformat(info['head_block_time']).replace(tzinfo=timezone.utc)
    anchor = bytes.fromhex(info['last_irreversible_block_id'])
    packed = struct.pack('<I', int(head_time.timestamp()) + 60) + anchor[3:1:-1] + anchor[8:12]
    packed += b'\0\0' + varuint(delay_s)
    packed += varuint(len(free_actions)) + b''.join(free_actions) + varuint(len(actions)) + b''.join(actions) + b'\0'
    free = varuint(len(free_data)) + b''.join(map(counted, free_data)) if free_data else b''
    free_digest = hashlib.sha256(free).digest() if free else bytes(32)
    signature = sign(hashlib.sha256(bytes.fromhex(info['chain_id']) + packed + free_digest).digest())
    squeeze = zlib.compress if compress else bytes
    return {'signatures': [signature], 'compression': 'zlib' if compress else 'none',
            'packed_context_free_data': squeeze(free).hex() if free else '', 'packed_trx': squeeze(packed).hex()}


def new_account(account):
    authority = struct.pack('<I', 1) + b'\1\0' + PUBLIC_BYTES + struct.pack('<H', 1) + b'\0\0'
    return action('newaccount', name('eosio') + name(account) + authority + authority)


def producers(*names):
    return varuint(len(names)) + b''.join(name(each) + b'\0' + PUBLIC_BYTES for each in names)


def contract(schedules):
    """A WebAssembly module whose apply() sets the schedule that the action's name picks, or pre-activates a feature."""
    def leb(value):                                    # signed LEB128
        out = bytearray()
        while True:
            byte, value = value & 0x7f, value >> 7
            done = value == (-1 if byte & 0x40 else 0)
            out.append(byte if done else byte | 0x80)
            if done:
                return bytes(out)

    def section(kind, *items):
        return bytes([kind]) + counted(varuint(len(items)) + b''.join(items))

    def when(what, body):                              # if (action == what) { body }
        value = name_value(what)
        return b'\x20\2\x42' + leb(value - (1 << 64) if value >> 63 else value) + b'\x51\x04\x40' + body + b'\x0b'

    memory, code = b'', b''
    for what, packed in schedules.items():             # call set_proposed_producers(address, length), drop the answer
        code += when(what, b'\x41' + leb(len(memory)) + b'\x41' + leb(len(packed)) + b'\x10\0\x1a')
        memory += packed
    code += when('preactivate', b'\x41' + leb(len(memory)) + b'\x10\1')
    memory += bytes.fromhex(WTMSIG_BLOCK_SIGNATURES)
    i32, i64 = b'\x7f', b'\x7e'
    types = section(1, b'\x60\3' + i64 * 3 + b'\0', b'\x60\2' + i32 * 2 + b'\1' + i64, b'\x60\1' + i32 + b'\0')
    imports = section(2, counted(b'env') + counted(b'set_proposed_producers') + b'\0\1',
                      counted(b'env') + counted(b'preactivate_feature') + b'\0\2')
    return (b'\0asm\1\0\0\0' + types + imports + section(3, b'\0') + section(5, b'\0\1')
            + section(7, counted(b'apply') + b'\0\2', counted(b'memory') + b'\2\0')
            + section(10, counted(b'\0' + code + b'\x0b')) + section(11, b'\0\x41\0\x0b' + counted(memory)))


# ---- the node ------------------------------------------------------------------------------------------------------

def push(node, *actions, **options):
    return node.call('chain/push_transaction', transaction(node.info(), actions, **options))


class Link:
    """A p2p connection that keeps every byte nodeos sends."""

    def __init__(self, node, caught_up):
        info = node.info()
        self.raw, self.at = bytearray(), 0
        self.socket = socket.create_connection(node.p2p, timeout=10)
        self.socket.sendall(p2p.handshake(info, '127.0.0.1:1', has_blocks=caught_up))

    def send(self, kind, body):
        self.socket.sendall(p2p.frame(kind, body))

    def need(self, count):
        while len(self.raw) < self.at + count:
            piece = self.socket.recv(65536)
            if not piece:
                raise RuntimeError('nodeos closed the link')
            self.raw += piece

    def frame(self):
        self.need(4)
        length = struct.unpack_from('<I', self.raw, self.at)[0]
        self.need(4 + length)
        body = bytes(self.raw[self.at + 4:self.at + 4 + length])
        self.at += 4 + length
        return body[0], body[1:]


# ---- the recording -------------------------------------------------------------------------------------------------

def account(number):
    letters = 'abcdefghijklmnopqrstuvwxyz12345'
    return 'rec.' + letters[number // 961 % 31] + letters[number // 31 % 31] + letters[number % 31]


def traffic(node, last):
    """Makes the chain interesting until block `last`: one to two transactions a second, and the special ones."""
    push(node, new_account('prodtwo'))
    node.call('producer/schedule_protocol_feature_activations',
              {'protocol_features_to_activate': [PREACTIVATE_FEATURE]})
    start = node.info()['head_block_num']
    code = contract({'setone': producers('eosio', 'prodtwo'), 'settwo': producers('prodtwo', 'eosio')})
    steps = {start + 3: lambda: push(node, action('setcode', name('eosio') + b'\0\0' + counted(code))),
             start + 6: lambda: push(node, action('setone', b'')),
             start + 70: lambda: push(node, action('preactivate', b'')),
             start + 80: lambda: push(node, action('settwo', b''))}
    number = 0
    while (head := node.info()['head_block_num']) < last:
        for due in sorted(step for step in steps if step <= head):
            steps.pop(due)()
        number += 1
        one = new_account(account(number))
        if number % 10 == 3:
            push(node, one, compress=True)
        elif number % 10 == 6:
            push(node, one, delay_s=2)
        elif number % 10 == 9 and start + 4 < head:
            push(node, one, free_actions=[action('nothing', os.urandom(8), authorised=False)], free_data=[b'free'])
        else:
            push(node, one)
        time.sleep(0.1 if number % 4 == 0 else 0.6)


def record_stream(node, path, blocks=12):
    """What nodeos says to a peer that is caught up: handshake, time, transactions, blocks; then a few synced blocks."""
    link, seen, kinds = Link(node, caught_up=True), 0, []
    link.send(3, struct.pack('<qqqq', 0, 0, time.time_ns(), 0))
    number = 0
    while seen < blocks:
        kind, _ = link.frame()
        kinds.append(kind)
        if kind == 7:
            seen += 1
            number += 1
            push(node, new_account('p2p.' + account(number)[4:]))
            if seen == blocks // 2:
                head = node.info()['last_irreversible_block_num']
                link.send(6, struct.pack('<II', head - 3, head))
    link.socket.close()
    # A second link, from a peer that has nothing: its answer is a notice that it is to catch up.
    lagging = Link(node, caught_up=False)
    while kinds[-1] != 4:
        kinds.append(lagging.frame()[0])
    lagging.socket.close()
    with open(path, 'wb') as file:
        file.write(link.raw[:link.at] + lagging.raw[:lagging.at])
    print('p2p stream:', kinds, os.path.getsize(path), 'bytes')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('bin_dir')
    parser.add_argument('out_dir')
    parser.add_argument('--blocks', type=int, default=300)
    options = parser.parse_args()
    first, last = 2, options.blocks + 1
    with Workspace(nodeos=Path(options.bin_dir, 'nodeos').absolute()) as workspace:
        node = Nodeos(Machine(workspace))
        node.produce_as_eosio()
        node.add('producer-name = prodtwo')
        node.start()
        print(node.info()['server_version_string'])
        traffic(node, last)
        record_stream(node, os.path.join(options.out_dir, 'nodeos-p2p.bin'))
        while node.info()['last_irreversible_block_num'] < last:
            time.sleep(0.2)
        link = Link(node, caught_up=False)
        link.send(6, struct.pack('<II', first, last))
        blocks = []
        while len(blocks) < options.blocks:
            kind, body = link.frame()
            if kind == 7:
                blocks.append(body)
        link.socket.close()
        with open(os.path.join(options.out_dir, 'nodeos-blocks.bin'), 'wb') as file:
            file.write(b''.join(struct.pack('<I', len(each)) + each for each in blocks))
        with open(os.path.join(options.out_dir, 'nodeos-blocks.tsv'), 'w') as file:
            file.write('num\tid\tprevious\tproducer\ttimestamp\tstatuses\ttransactions\n')
            for number in range(first, last + 1):
                block = node.call('chain/get_block', {'block_num_or_id': str(number)})
                receipts = block['transactions']
                ids = [each['trx'] if isinstance(each['trx'], str) else each['trx']['id'] for each in receipts]
                columns = [str(number), block['id'], block['previous'], block['producer'], block['timestamp'],
                           ','.join(each['status'] for each in receipts), ','.join(ids)]
                file.write('\t'.join(columns) + '\n')
        print(len(blocks), 'blocks,', sum(map(len, blocks)), 'bytes')


if __name__ == '__main__':
    sys.exit(main())
