#!/usr/bin/env python3
"""The router with a committee in emulated TDX guests.

  live_attested.py PROGRAM
"""
from pathlib import Path

from frame import PATIENCE, facts, main, run
from service_bed import Running, example


def attested(folder):
    """its members bond by their quotes, and a client reads it only if it trusts their root"""
    mr_td = facts('emulator', f'{folder}/emulator')['mr_td']
    facts('emulator', f'{folder}/other', '--mr-td', mr_td)
    file = Path(example(folder, 'intents'))
    file.write_text(f'acl = [{{ require = "peer-tdx", mr_td = "{mr_td}" }}]\n' + file.read_text())
    with Running(folder, file, '--tdx-emulator', f'{folder}/emulator') as up:
        def read(root):
            return run('get', up.organism('example.intents'), '--map', 'routed',
                       '--attest', f'{folder}/{root}/attest.toml', '--timeout', int(PATIENCE) // 2)

        assert read('emulator')[0] == 0
        status, _, err = read('other')
        assert status == 1 and 'VerifyPeerTdx' in str(err), (status, err)


main(attested)
