# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""Makes the new chain of a `Group` more like a public one: Savanna's finalizers, and a second producer."""
import base64
import struct
import subprocess
import time

import antelope
from antelope import ADDRESS, I64, SIZE, ZERO, contract, name, sized

RIVAL = 'bpother'
# Public and private keys, for tests only.
FINALIZERS = [
    ('PUB_BLS_TcNDfTRq6oXJn3vFlwBLSKGpVuvIXGIUbcVW6T1SZhVc0xHrLjCtt9IxCyK4PpEH8rOoSuE1'
     'w88T7sFrRlCI9848zawznck8OpBuvKacLhtwm7g_QgGff-_T2VJxbR4RVfITGw', 'PVT_BLS_5iCrOA1HTXSq0iRAJRBC9qA-cViZP-nijDSE4UbrsBUPQN6p'),
    ('PUB_BLS_uk63M9TTDF4djE14zR6ejbSI2nXZb0ud62Pce5tlbe91DjeWgHoseCAr7E2a0e0WPMvKbMVs'
     'DZUzYvSFULl0F01MZAmlWsqM7KLMVvhOSbhMvYrzLx2yG3TrqH6538IFD-1dOg', 'PVT_BLS_a9KfSVq3KqZKkvBsWBDQuLT-AjZ43fO5bbOSPUwFSTjATAvZ'),
    ('PUB_BLS_dkZs6PvG-UpIikItpjVuexI5bQ6u9eGYoIWhrE-PxpQH98xePAJkfbJMMxqjAysLw_zIBQQh'
     'D8v_S5qpUA0Kh-Mp081shUnlm_lXQPUBMWGSFCG-_AOpKunTjs4ifnYYzpAX6Q', 'PVT_BLS_UZe8QD_ra8qfnDk3SQ5HzO3By4ivvUDuPxCJVjJgsBaBLpwJ'),
]


def is_spring(nodeos):
    return '--finalizers-dir' in subprocess.run([nodeos, '--help'], capture_output=True, text=True).stdout


def push(group, *actions):
    """Returns when the transaction is committed."""
    info = group.outside.ask('chain/get_info')
    chain, block = (bytes.fromhex(info[key]) for key in ('chain_id', 'last_irreversible_block_id'))
    body = antelope.transaction(chain, block, int(time.time()) + 120, actions)[1]

    def is_taken():
        answer = group.machines[0].ask('chain/send_transaction', body, port=9988)
        return 'transaction_id' in answer, answer
    group.until('a transaction is committed', is_taken)


def wait_for_head(group, what, holds):
    def look():
        block = group.outside.ask('chain/get_block', {'block_num_or_id': group.outside.block()})
        return holds(block), block
    group.until(what, look)


def numbered(keys):
    return {f'finalizer{number}': public for number, (public, _) in enumerate(keys, 1)}


def finalizer_policy(finalizers):
    """Of public keys by their description. Two of them make a block final."""
    policy = struct.pack('<QB', 2, len(finalizers))
    for description, public in finalizers.items():
        key = base64.urlsafe_b64decode(public.removeprefix('PUB_BLS_') + '==')[:96]
        policy += sized(description.encode()) + struct.pack('<Q', 1) + sized(key)
    return policy


def begin_savanna(group, finalizers=None):
    """By default, the first three nodeos become the finalizers."""
    def active():
        answer = group.outside.ask('chain/get_activated_protocol_features', {'limit': 100})
        return {feature['feature_digest'] for feature in answer['activated_protocol_features']}
    features = {feature['feature_digest']: feature for feature in group.outside.ask('producer/get_supported_protocol_features')}
    first = [digest for digest, feature in features.items() if feature['specification'][0]['value'] == 'PREACTIVATE_FEATURE']
    group.leader().ask('producer/schedule_protocol_feature_activations', {'protocol_features_to_activate': first})
    group.until('the first protocol feature is active', lambda: (active(), first))
    push(group, contract('preactivate_feature', [ADDRESS]))
    while (done := active()) != set(features):
        ready = [digest for digest, feature in features.items() if digest not in done and done.issuperset(feature['dependencies'])]
        push(group, *(('', bytes.fromhex(digest)) for digest in ready))
        group.until('protocol features are active', lambda: (active().issuperset(ready), ready))
    push(group, contract('set_finalizers', [ZERO, ADDRESS, SIZE]), ('', finalizer_policy(finalizers or numbered(FINALIZERS))))
    wait_for_head(group, 'Savanna has begun', lambda block: block.get('schedule_version') == 1 << 31)


def add_rival(group):
    """The nodeos outside gets the second of every two turns."""
    schedule = b'\2' + b''.join(name(producer) + b'\0' + antelope.PUBLIC_BYTES for producer in ('eosio', RIVAL))
    group.outside.ask('producer/resume')
    push(group, antelope.account_action(RIVAL), contract('set_proposed_producers', [ADDRESS, SIZE], I64), ('', schedule))
    wait_for_head(group, 'the other producer makes blocks', lambda block: block.get('producer') == RIVAL)
