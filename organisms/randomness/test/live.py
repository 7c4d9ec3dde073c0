"""Randomness as real processes, and its two checks: live.py PROGRAM. Speaks TAP."""
import json
import os
import signal
from pathlib import Path

import coalition
from frame import PATIENCE, Missing, facts, main, refused, run, until, write
from coalition.randomness import Randomness
from program import results
from service_bed import Running

WAIT = ('--timeout', int(PATIENCE))


def rounds(folder):
    """a VRF and an attested source take turns, through -9 of one member and of all, and a member cut off"""
    key, emulator = os.path.join(folder, 'provider.key'), os.path.join(folder, 'emulator')
    facts('key', 'new', key)
    image = ('--mr-td', facts('emulator', emulator)['mr_td'], '--root', emulator + '/root.pem')
    head = run('services', 'randomness', '--example')[1].split('[[randomness')[0].replace('= 1000', '= 300')
    file = write(folder, 'c.toml', head + ''.join(run('randomness', 'source', '--key', key, *o)[1] for o in ((), image)))
    write(folder, 'randomness.settings.toml', 'supply = [{ source = 0, key = "provider.key" }, { source = 1 }]')
    with Running(folder, file, '--tdx-emulator', emulator) as up, coalition.Agent() as agent:
        beacon = Randomness(agent.bind_file(up.file, 'randomness'))
        feed, members = beacon.bond.open('beacon', PATIENCE), sorted(up.members)
        ticks = [feed.next(PATIENCE).value]
        for strike in lambda: up.kill(members[:1]), lambda: up.kill(members), lambda: up.signal(members[1], signal.SIGSTOP):
            strike()
            waited_for = facts('randomness', 'status', up.file, *WAIT)['round']
            while ticks[-1]['round'] < waited_for:
                ticks.append(feed.next(PATIENCE).value)
        up.signal(members[1], signal.SIGCONT)
        while len({t['round'] % 2 for t in ticks}) < 2:  # a late round is skipped
            assert len(ticks) < 100, ticks
            ticks.append(feed.next(PATIENCE).value)
        numbers = [t['round'] for t in ticks]
        assert numbers == sorted(set(numbers)) and len({t['value'] for t in ticks}) == len(ticks), numbers
        assert {(t['round'] % 2, len(t['proof']) == 80) for t in ticks} == {(0, True), (1, False)}
        assert beacon.open_round(PATIENCE) > numbers[-1]
        drawn = facts('randomness', 'draw', up.file, 'dé', '--round', numbers[1], '--below', 1000003, *WAIT)
        assert drawn['number'] == beacon.below(1000003, numbers[1], 'dé')
        assert facts('randomness', 'tail', up.file, '--oldest', '--count', 1, *WAIT)['value'] == beacon.tick(numbers[0])['value']
        assert facts('randomness', 'verify', up.file, numbers[-1], *WAIT)['value'] == ticks[-1]['value']
        again = ('--value', ticks[0]['value'], '--proof', ticks[0]['proof'].hex())
        assert 'is open, not' in run('randomness', 'commit', up.file, numbers[0], *again, *WAIT)[2][0]
        assert facts('randomness', 'register', up.file, '--key', key, *WAIT)['schemes'] == ['vrf', 'tdx-attested']
        refused(1, 'describes no source', 'randomness', 'register', up.file, '--key', up.key, *WAIT)
        assert not any(d['predictable'] for d in until(lambda: up.drivers('randomness'), 'the status'))


def verdicts(chain, path):
    status, out, err = run('check', 'drand', '--chain', chain, path, '--json')
    return status, {o['verdict'] for o in results(out)}


def drand(folder):
    """real rounds of three drand chains verify, and altered ones do not"""
    vectors = Path(os.environ['MK_VECTORS'], 'open', 'drand')
    if not vectors.exists():
        raise Missing('needs the open vectors')
    chains = json.loads((vectors / 'chain_info.json').read_text())
    for name, info in chains.items():
        chain = write(folder, 'info', json.dumps(info)) if name == 'fastnet' else name
        assert verdicts(chain, vectors / f'{name}_rounds.json') == (0, {'ok'})
        first, second = json.loads((vectors / f'{name}_rounds.json').read_text())[:2]
        altered = [json.dumps({**first, key: second[key]}) for key in first if key[0] != '_']
        assert verdicts(chain, write(folder, 'r', '\ufeff' + '\r\n'.join(altered))) == (1, {'refused'})
    strict = write(folder, 'info', json.dumps({**chains['fastnet'], 'scheme': chains['quicknet']['scheme']}))
    assert verdicts(strict, write(folder, 'r', json.dumps(first))) == (1, {'refused'})
    refused(2, 'signature: it is missing', 'check', 'drand', '--chain', 'quicknet', write(folder, 'r', '{"round": 1}'))


def vrf(folder):
    """example 17 of RFC 9381 verifies, from the command line and from a file"""
    check = ('check', 'vrf', '--key', '3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c', '--alpha')
    proof = ('f3141cd382dc42909d19ec5110469e4feae18300e94f304590abdced48aed5933bf0864a62558b3ed7f2fea45c92a465'
             '301b3bbf5e3e54ddf2d935be3b67926da3ef39226bbc355bdc9850112c8f4b02')
    assert facts(*check, '72', proof) == facts(*check, '0x72', write(folder, 'proof', proof.upper() + '\r\n'))
    assert facts(*check, '', proof, status=1)['verdict'] == 'refused'


main(rounds, drand, vrf)
