# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Makes a new chain more like a public one: protocol features, Savanna's finalizers, and a second producer."""
import graphlib
import json
import re
import struct
from typing import Any

from . import antelope
from .antelope import ADDRESS, I64, SIZE, ZERO, Action, contract, name, sized
from .keys import FinalizerKey, bls_bytes
from .nodeos import Nodeos
from .waiting import PATIENCE, eventually, until

RIVAL = 'bpother'
SAVANNA_SCHEDULE_VERSION = 1 << 31
# A change of schedule or of consensus waits for irreversible blocks.
CHANGE_SECONDS = 4 * PATIENCE


def activate_features(producer: Nodeos) -> None:
    """Replaces the contract of eosio."""
    def active() -> set[str]:
        answer = producer.call('chain/get_activated_protocol_features', {'limit': 100})
        return {feature['feature_digest'] for feature in answer['activated_protocol_features']}
    features = producer.call('producer/get_supported_protocol_features')
    first = [f['feature_digest'] for f in features if f['specification'][0]['value'] == 'PREACTIVATE_FEATURE']
    producer.call('producer/schedule_protocol_feature_activations', {'protocol_features_to_activate': first})
    producer.push('features can be activated', [contract('preactivate_feature', [ADDRESS])])
    producer.wait_for_blocks(2)
    order = list(graphlib.TopologicalSorter({f['feature_digest']: f['dependencies'] for f in features}).static_order())
    producer.push('all features are activated', [('', bytes.fromhex(digest)) for digest in order if digest not in first])
    until('all features are active', lambda: active() == set(order))
    producer.wait_for_blocks(2)


def packed_policy(threshold: int, entries: list[tuple[str, int, bytes]]) -> bytes:
    return struct.pack('<QB', threshold, len(entries)) + b''.join(
        sized(description.encode()) + struct.pack('<Q', weight) + sized(key) for description, weight, key in entries)


def finalizer_policy(threshold: int, keys: dict[str, FinalizerKey], weights: dict[str, int] | None = None) -> bytes:
    """Keys and weights are by the finalizers' descriptions. By default each has the weight 1."""
    return packed_policy(threshold, [(description, weights[description] if weights else 1, key.public) for description, key in keys.items()])


def proposed_policy(output: str) -> bytes:
    """That of the command `setfinalizer` which `prodha setup` has printed."""
    found = re.search(r"setfinalizer '(.*?)'", output, re.S)
    assert found, output
    policy = json.loads(found[1])[0]
    return packed_policy(policy['threshold'], [
        (entry['description'], entry['weight'], bls_bytes(entry['public_key'].removeprefix('PUB_BLS_'))) for entry in policy['finalizers']])


def begin_savanna(node: Nodeos, policy: bytes, account: str = 'eosio') -> None:
    """Needs all features. The privileged `account` gets a contract whose nameless action sets a policy."""
    node.push('the finalizers are set', [
        contract('set_finalizers', [ZERO, ADDRESS, SIZE], account=account), ('', policy, account, account)])

    def is_final() -> bool:
        return node.block(node.info()['last_irreversible_block_num'])['schedule_version'] == SAVANNA_SCHEDULE_VERSION
    until('a block of Savanna is irreversible', is_final, CHANGE_SECONDS)


def schedule_actions(keys: dict[str, bytes]) -> list[Action]:
    """They replace the contract of eosio, and propose the producers with these public keys."""
    schedule = bytes([len(keys)]) + b''.join(name(producer) + b'\0' + key for producer, key in keys.items())
    return [contract('set_proposed_producers', [ADDRESS, SIZE], I64), ('', schedule)]


def add_rival(node: Nodeos) -> None:
    """The nodeos, which produces as `RIVAL` with the development key, gets the second of every two turns."""
    actions = [antelope.account_action(RIVAL), *schedule_actions(dict.fromkeys(('eosio', RIVAL), antelope.PUBLIC_BYTES))]

    def look() -> tuple[bool, Any]:
        if (info := node.info())['head_block_producer'] == RIVAL:
            return True, info
        # A transaction can get lost on its way to the producer. Once it is in the chain, nodeos refuses its repetition.
        node.call('chain/send_transaction', node.transaction(*actions)[1])
        return False, info
    eventually('the other producer makes blocks', look, CHANGE_SECONDS, every=0.5)
