# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""A new chain with the token and system contracts, registered producers, and Savanna where nodeos has it."""
import argparse
import os
import struct
from pathlib import Path

from harness import antelope
from harness.antelope import Action, name, sized
from harness.chain import activate_features, begin_savanna, finalizer_policy
from harness.keys import FinalizerKey, SigningKey
from harness.machine import Machine
from harness.nodeos import Nodeos, is_spring
from harness.workspace import Workspace

SYSTEM, TOKEN = 'eosio.system', 'eosio.token'
# The system contract of Spring's unit tests has no finalizer actions, so this privileged account sets the policy.
POLICY_ACCOUNT = 'eosio.fin'
# Accounts that are older than the system contract have unlimited resources.
ACCOUNTS = [
    TOKEN, POLICY_ACCOUNT, 'eosio.ram', 'eosio.ramfee', 'eosio.stake', 'eosio.bpay', 'eosio.vpay', 'eosio.names',
    'eosio.saving', 'eosio.rex', 'voter', 'payer', 'payee']
# The current block may have no room for a transaction.
BLOCKS_UNTIL_INCLUDED = 2
SYMBOL = b'\4SYS\0\0\0\0'


def contract_file(folder: Path, contract: str) -> Path:
    return folder / contract / f'{contract}.wasm'


def contracts_folder(parser: argparse.ArgumentParser) -> Path:
    contracts = Path(os.environ.get('PRODHA_CONTRACTS', '')).absolute()
    for contract in (SYSTEM, TOKEN):
        if not (file := contract_file(contracts, contract)).is_file():
            parser.error(f"{file} is missing; set PRODHA_CONTRACTS to unittests/contracts of Spring's sources")
    return contracts


def tokens(count: int) -> bytes:
    return struct.pack('<q', count * 10_000) + SYMBOL


def transfer(sender: str, receiver: str, count: int, memo: bytes = b'') -> Action:
    return 'transfer', name(sender) + name(receiver) + tokens(count) + sized(memo), TOKEN, sender


def vote(producers: list[str]) -> Action:
    ballot = bytes([len(producers)]) + b''.join(map(name, producers))
    return 'voteproducer', name('voter') + name('') + ballot, 'eosio', 'voter'


def first_snapshot(workspace: Workspace, contracts: Path, producers: list[str], finalizers: dict[str, int]) -> Path:
    """Nobody has voted yet, so `eosio` still makes all blocks. `finalizers` has the weight of each finalizer."""
    node = Nodeos(Machine(workspace, name='genesis'))
    node.produce_as_eosio()
    node.vote_as(*finalizers)
    node.start()
    node.wait_for_blocks(3)
    activate_features(node)
    node.push('the accounts exist', [antelope.account_action(account) for account in ACCOUNTS + producers])
    install_contracts(node, contracts)
    node.push('the producers are registered', [
        ('regproducer', name(producer) + b'\0' + SigningKey(producer).public + b'\0\0\0', 'eosio', producer)
        for producer in producers])
    if is_spring(workspace.nodeos):
        # More than two thirds of the weight make a block final.
        threshold, keys = sum(finalizers.values()) * 2 // 3 + 1, {label: FinalizerKey(label) for label in finalizers}
        begin_savanna(node, finalizer_policy(threshold, keys, finalizers), POLICY_ACCOUNT)
    node.wait_for_blocks(BLOCKS_UNTIL_INCLUDED)
    snapshot = node.snapshot()
    node.stop()
    return snapshot


def install_contracts(node: Nodeos, folder: Path) -> None:
    node.push('the token contract is set', [antelope.set_code(TOKEN, contract_file(folder, TOKEN).read_bytes())])
    node.push('tokens are issued', [
        ('create', name('eosio') + tokens(10**10), TOKEN, TOKEN), ('issue', name('eosio') + tokens(10**9) + b'\0', TOKEN)])
    node.push('the system contract is set', [antelope.set_code('eosio', contract_file(folder, SYSTEM).read_bytes())])
    node.wait_for_blocks(BLOCKS_UNTIL_INCLUDED)
    node.push('the system contract is initialized', [('init', b'\0' + SYMBOL), ('setpriv', name(POLICY_ACCOUNT) + b'\1')])
    # The contract counts votes once 15 % of the tokens have voted.
    node.push('tokens are staked', [
        transfer('eosio', 'voter', 3 * 10**8), transfer('eosio', 'payer', 10**8), transfer('eosio', 'payee', 1),
        ('buyram', 2 * name('voter') + tokens(1000), 'eosio', 'voter'),
        ('delegatebw', 2 * name('voter') + 2 * tokens(10**8) + b'\0', 'eosio', 'voter')])
