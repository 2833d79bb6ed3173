# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A new chain with the token and system contracts, registered producers, and Savanna where nodeos has it."""
import graphlib
import struct
from pathlib import Path

import antelope
from antelope import name, sized

from .keys import FinalizerKey, SigningKey
from .nodeos import Action, Nodeos
from .waiting import until
from .workspace import Workspace, stop

GENESIS = Path(__file__).resolve().parents[2] / 'Sources/Lab/Local/Nodeos/genesis.json'
SYSTEM, TOKEN = 'eosio.system', 'eosio.token'
# The system contract of Spring's unit tests has no finalizer actions, so this privileged account sets the policy.
POLICY_ACCOUNT = 'eosio.fin'
# Accounts that are older than the system contract have unlimited resources.
ACCOUNTS = [
    TOKEN, POLICY_ACCOUNT, 'eosio.ram', 'eosio.ramfee', 'eosio.stake', 'eosio.bpay', 'eosio.vpay', 'eosio.names',
    'eosio.saving', 'eosio.rex', 'voter', 'payer', 'payee']
SYMBOL = b'\4SYS\0\0\0\0'


def contract_file(folder: Path, contract: str) -> Path:
    return folder / contract / f'{contract}.wasm'


def tokens(count: int) -> bytes:
    return struct.pack('<q', count * 10_000) + SYMBOL


def transfer(sender: str, receiver: str, count: int, memo: bytes = b'') -> Action:
    return 'transfer', name(sender) + name(receiver) + tokens(count) + sized(memo), TOKEN, sender


def vote(producers: list[str]) -> Action:
    ballot = bytes([len(producers)]) + b''.join(map(name, producers))
    return 'voteproducer', name('voter') + name('') + ballot, 'eosio', 'voter'


def first_snapshot(workspace: Workspace, producers: list[str], finalizers: dict[str, int]) -> Path:
    """Nobody has voted yet, so `eosio` still makes all blocks. `finalizers` has the weight of each finalizer."""
    node = Nodeos(workspace, 'genesis')
    node.produce_as_eosio()
    for finalizer in finalizers:
        node.vote_as(finalizer)
    node.start('--genesis-json', GENESIS)
    until('the chain has begun', lambda: node.head() > 3)
    activate_features(node)
    node.push('the accounts exist', [antelope.account_action(account) for account in ACCOUNTS + producers])
    install_contracts(node, workspace.programs.contracts)
    node.push('the producers are registered', [
        ('regproducer', name(producer) + b'\0' + SigningKey(producer).public + b'\0\0\0', 'eosio', producer)
        for producer in producers])
    if workspace.programs.has_savanna:
        begin_savanna(node, finalizers)
    wait_for_block(node)
    snapshot = node.snapshot()
    stop(node.process)
    return snapshot


def wait_for_block(node: Nodeos) -> None:
    """Until the transactions so far are in a block, even if the current one had no room for them."""
    height = node.head() + 2
    until('the chain goes on', lambda: node.head() >= height)


def activate_features(node: Nodeos) -> None:
    features = node.call('producer/get_supported_protocol_features')
    first = [f['feature_digest'] for f in features if f['specification'][0]['value'] == 'PREACTIVATE_FEATURE']
    node.call('producer/schedule_protocol_feature_activations', {'protocol_features_to_activate': first})
    node.push('features can be activated', [antelope.contract('preactivate_feature', [antelope.ADDRESS])])
    order = graphlib.TopologicalSorter({f['feature_digest']: f['dependencies'] for f in features}).static_order()
    node.push('all features are activated', [('', bytes.fromhex(digest)) for digest in order if digest not in first])
    wait_for_block(node)


def install_contracts(node: Nodeos, folder: Path) -> None:
    node.push('the token contract is set', [antelope.set_code(TOKEN, contract_file(folder, TOKEN).read_bytes())])
    node.push('tokens are issued', [
        ('create', name('eosio') + tokens(10**10), TOKEN, TOKEN), ('issue', name('eosio') + tokens(10**9) + b'\0', TOKEN)])
    node.push('the system contract is set', [antelope.set_code('eosio', contract_file(folder, SYSTEM).read_bytes())])
    wait_for_block(node)
    node.push('the system contract is initialized', [('init', b'\0' + SYMBOL), ('setpriv', name(POLICY_ACCOUNT) + b'\1')])
    # The contract counts votes once 15 % of the tokens have voted.
    node.push('tokens are staked', [
        transfer('eosio', 'voter', 3 * 10**8), transfer('eosio', 'payer', 10**8), transfer('eosio', 'payee', 1),
        ('buyram', 2 * name('voter') + tokens(1000), 'eosio', 'voter'),
        ('delegatebw', 2 * name('voter') + 2 * tokens(10**8) + b'\0', 'eosio', 'voter')])


def begin_savanna(node: Nodeos, finalizers: dict[str, int]) -> None:
    """More than two thirds of the weight make a block final."""
    policy = struct.pack('<QB', sum(finalizers.values()) * 2 // 3 + 1, len(finalizers)) + b''.join(
        sized(finalizer.encode()) + struct.pack('<Q', weight) + sized(FinalizerKey(finalizer).public)
        for finalizer, weight in finalizers.items())
    arguments = [antelope.ZERO, antelope.ADDRESS, antelope.SIZE]
    node.push('finalizers can be set', [antelope.contract('set_finalizers', arguments, account=POLICY_ACCOUNT)])
    node.push('the finalizers are set', [('', policy, POLICY_ACCOUNT, POLICY_ACCOUNT)])

    def is_final() -> bool:
        block = node.call('chain/get_block', {'block_num_or_id': node.info()['last_irreversible_block_num']})
        return block['schedule_version'] == 1 << 31
    until('a block of Savanna is irreversible', is_final)
