# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Builds finalizers.c, because the system contract in Spring's sources has no finalizer keys."""
import json
import subprocess
from pathlib import Path

from harness import antelope

REGISTRATION = {'finalizer_name': 'name', 'finalizer_key': 'string'}
ACTIONS = {'regfinkey': REGISTRATION | {'proof_of_possession': 'string'}, 'actfinkey': REGISTRATION}
TABLES = {'finkeys': REGISTRATION, 'finalizers': {'finalizer_name': 'name', 'active_key_binary': 'bytes'}}


def actions(folder):
    """They install what `build` has written, without cleos."""
    def text(value):
        return antelope.sized(value.encode())

    def listed(items):
        return antelope.varuint(len(items)) + b''.join(items)
    structs = [text(name) + text('') + listed([text(field) + text(kind) for field, kind in fields.items()])
               for name, fields in (ACTIONS | TABLES).items()]
    abi = b''.join([
        text('eosio::abi/1.1'), listed([]), listed(structs), listed([antelope.name(name) + text(name) + text('') for name in ACTIONS]),
        listed([antelope.name(name) + text('i64') + listed([]) * 2 + text(name) for name in TABLES]), listed([]) * 3])
    return [antelope.set_code('eosio', (folder / 'system.wasm').read_bytes()), ('setabi', antelope.name('eosio') + antelope.sized(abi))]


def build(folder, policy):
    """Writes system.wasm and system.abi. The contract manages the key of the policy's last finalizer."""
    names = [f'-D{name.upper()}={int.from_bytes(antelope.name(name), "little")}ULL' for name in ACTIONS | TABLES]
    subprocess.run(
        ['clang', '--no-default-config', '--target=wasm32', '-mcpu=mvp', '-Os', '-nostdlib', *names,
         f'-DPOLICY={",".join(map(str, policy))}', '-Wl,--no-entry,--export=apply,--allow-undefined,--strip-all,-z,stack-size=8192',
         '-o', folder / 'system.wasm', Path(__file__).with_name('finalizers.c')], check=True)
    (folder / 'system.abi').write_text(json.dumps({
        'version': 'eosio::abi/1.1',
        'structs': [{'name': name, 'base': '', 'fields': [{'name': field, 'type': kind} for field, kind in fields.items()]}
                    for name, fields in (ACTIONS | TABLES).items()],
        'actions': [{'name': name, 'type': name} for name in ACTIONS],
        'tables': [{'name': name, 'type': name, 'index_type': 'i64'} for name in TABLES]}))
