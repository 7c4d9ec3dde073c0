"""The signer's roots are those of @lodestar/types: interop_types.py PROGRAM. Speaks TAP."""
import json
import os
import subprocess

from chain_bed import FORKS, PRIVATE, chain_file, fork_info, signing_root, validator
from frame import facts, main
from signer_bed import HERE
from stock import outside

ROUNDS = 20
APPLICATION = 1 << 24  # such domains have neither a fork nor a chain


def compare(folder, preset):
    lines = subprocess.run(['node', HERE / 'lodestar_roots.js', outside('lodestar-types').resolve(), str(ROUNDS)], check=True,
                           env={**os.environ, 'LODESTAR_PRESET': preset}, stdout=subprocess.PIPE).stdout.splitlines()
    forks = {'deneb': [], 'fulu': [], 'gloas': []}
    for case in map(json.loads, lines):
        forks[[*case['body'].values()][1].get('version', 'fulu').lower()].append(case)
    with validator(folder, PRIVATE) as v:
        for fork, cases in forks.items():
            assert len(cases) >= ROUNDS
            facts(*v.order('chain', '--file', chain_file(folder, preset, 0, **dict.fromkeys(FORKS[:FORKS.index(fork) + 1], 0))))
            for case in cases:
                under = ('phase0', '00' * 32) if case['domain'] & APPLICATION else (fork, PRIVATE)
                v.expect(200, {**case['body'], 'fork_info': fork_info(PRIVATE, fork),
                               'signingRoot': signing_root(bytes.fromhex(case['root']), case['domain'], *under)})


def mainnet(folder):
    """random aggregates of three forks and all of Gloas' duties have Lodestar's roots"""
    compare(folder, 'mainnet')


def minimal(folder):
    """so they have under the minimal preset"""
    compare(folder, 'minimal')


main(mainnet, minimal)
