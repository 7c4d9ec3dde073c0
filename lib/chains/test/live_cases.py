"""`check light-client` on the consensus specifications' cases, on recorded mainnet data, and on altered copies."""
import json
import os
import sys
import tempfile
from pathlib import Path

import service_bed  # noqa: F401 (prepares the environment of the programs)
from frame import facts, refused
from tap import Missing, play

CASES = Path(os.environ['MK_VECTORS'], 'open', 'light_client')
CHECK = 'check', 'light-client'


def case(name):
    if not CASES.exists():
        raise Missing('needs vectors/open/light_client')
    return CASES / name


def altered(scratch, original, file, path, value):
    """A copy of a case in which the value at a dotted path of one file is replaced."""
    copy = Path(tempfile.mkdtemp(dir=scratch))
    for other in original.iterdir():
        (copy / other.name).write_bytes(other.read_bytes())
    parent = content = json.loads((copy / file).read_text())
    *steps, last = (int(step) if step.isdigit() else step for step in path.split('.'))
    for step in steps:
        parent = parent[step]
    parent[last] = value
    (copy / file).write_text('\ufeff' + json.dumps(content) + '\r\n', encoding='utf-8')
    return copy


def specifications(scratch):
    """the sync cases of Deneb and Electra give the stated headers after each step"""
    folders = [*case('deneb').iterdir(), *case('electra').iterdir()]
    assert [facts(*CHECK, folder)['verdict'] for folder in folders] == ['accepted'] * 6
    for key in 'slot', 'beacon_root', 'execution_root':
        path = 'steps.0.process_update.checks.optimistic_header.' + key
        refused(1, key, *CHECK, altered(scratch, folders[0], 'case.json', path, '0' * 64))


def mainnet(scratch):
    """six periods of mainnet are accepted, and each alteration is refused by its rule"""
    original = case('mainnet')
    heads = facts(*CHECK, original)
    assert (heads['finalized_slot'], heads['optimistic_slot']) == (7109344, 7109431), heads
    head = json.loads((original / 'optimistic.json').read_text())['data']['attested_header']
    assert '0x' + heads['state_root'] == head['execution']['state_root']
    updates = json.loads((original / 'updates.json').read_text())
    first = updates[0]['data']
    bits = int.from_bytes(bytes.fromhex(first['sync_aggregate']['sync_committee_bits'][2:]), 'little')
    changes = [
        ('updates.json', '0.data.next_sync_committee.pubkeys.0', '0xc0' + '00' * 47),
        ('updates.json', '1.data.finalized_header', first['finalized_header']),
        ('updates.json', '0.data.sync_aggregate.sync_committee_signature', '0xc0' + '00' * 95),
        ('updates.json', '0.data.sync_aggregate.sync_committee_bits', (bits & bits - 1).to_bytes(64, 'little').hex()),
        ('updates.json', '0', updates[3]),
        ('case.json', 'current_slot', 7061719),
        ('case.json', 'trusted_block_root', '0x' + '01' * 32)]
    for stated, change in zip(json.loads((original / 'case.json').read_text())['refused'], changes, strict=True):
        refused(1, stated['rule'], *CHECK, altered(scratch, original, *change))
    for status, rule, *change in [
            (1, 'execution branch', 'optimistic.json', 'data.attested_header.execution.state_root', '11' * 32),
            (1, 'finalized.beacon_root', 'case.json', 'after.finalized.beacon_root', '11' * 32),
            (1, 'fork not known', 'case.json', 'forks.6', {'name': 'heze', 'version': '07000000', 'epoch': 221500}),
            (2, '`slot`', 'finality.json', 'data.attested_header.beacon.slot', str(2**64 + 7109430)),
            (2, '`preset`', 'case.json', 'preset', 'gnosis')]:
        refused(status, rule, *CHECK, altered(scratch, original, *change))


def proofs(scratch):
    """the ten storage proofs give their values, and no other"""
    folder = case('proofs')
    assert sum(facts(*CHECK, file)['slots'] for file in folder.iterdir()) == 10
    copy = altered(scratch, folder, 'pools.json', 'pair.storageProof.1.value', '0x1')
    refused(1, 'another value', *CHECK, copy / 'pools.json')


with tempfile.TemporaryDirectory(prefix='coalition-live-') as temporary:
    sys.exit(1 if play([specifications, mainnet, proofs], temporary) else 0)
