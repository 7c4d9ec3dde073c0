"""`coalition trust export` and `check proof`.

interop_wasm.py puts the same cases to the WebAssembly build."""
import json
import sys

from program import run
from tap import play, until
from verifier_cases import CASES, MAP, exported, proofs


def verify(proof, trust, fingerprint):
    (s.team.folder / 'proof').write_bytes(proof)
    (s.team.folder / 'trust').write_bytes(trust)
    ran = run('check', 'proof', 'proof', '--trust', 'trust', '--expect', fingerprint, '--json', cwd=s.team.folder)
    if ran.status == 2:  # nothing shows that it was meant as a trust file
        assert b'coalition.trust.v1' not in trust[:40], ran
        return {'valid': False, 'reason': ran.err}
    verdict = json.loads(ran.out)
    assert ran.status == (0 if verdict['valid'] else 1), ran
    return verdict


def no_condition_is_ignored(s):
    with s.team.door('bob') as gateway:
        (s.team.folder / 'result').write_text(json.dumps(gateway.call('read', {'surface': 'board:texts'})))
    trust, fingerprint = s.team_trust
    (s.team.folder / 'trust').write_bytes(trust)
    pinned, own = ('--trust', 'trust', '--expect', fingerprint), ('--trust', 'bob')
    check = 'check', 'proof', 'result'
    assert s.team.ask(*check, *pinned)['valid'] and s.team.ask(*check, *own)['verdict'] == 'certified'
    assert 'does not match the fingerprint' in s.team.does(*check, *pinned[:3], '0' * 64, status=1)
    assert 'add --expect' in s.team.does(*check, *pinned[:2], status=2)
    assert '--expect needs a trust file' in s.team.does(*check, *own, '--expect', '0' * 64, status=2)
    conditions = [(option, '1') for option in ('--max-age', '--component', '--surface', '--key', '--prefix', '--from', '--to',
                                               '--after', '--limit', '--query', '--command')]
    for condition in *conditions, ('--reverse',), ('--caller', '1' * 64):
        for source in pinned, own:
            assert f'{condition[0]} does not apply' in s.team.does(*check, *source, *condition, status=2)


def a_member_exports_the_same_file_as_the_founder(s):
    assert exported(s.team.folder / 'bob') == s.team_trust


def a_file_without_keys_is_not_exported(s):
    (s.team.folder / 'bare.toml').write_text(MAP)
    assert 'states no committee' in s.team.does('trust', 'export', 'bare.toml', status=2)


def the_trust_file_still_works_after_hosts_were_added(s):
    for name in 'carol', 'dave':
        s.team.host(name).says('ready')

    def signed_by_several():
        s.team.does('agent', 'do', 'bob', 'post_task', 'Another task')
        verdict = verify(json.dumps(gateway.call('read', {'surface': 'board:texts'})).encode(), *s.team_trust)
        assert verdict['valid'], verdict
        return len(verdict['signers']) > 1

    with s.team.door('bob') as gateway:
        until(signed_by_several, 'a certificate of the new hosts')


with proofs() as s:
    s.verify, s.flips = verify, 20
    failed = play([*CASES, no_condition_is_ignored, a_member_exports_the_same_file_as_the_founder, a_file_without_keys_is_not_exported,
                   the_trust_file_still_works_after_hosts_were_added], s, go_on=True)
sys.exit(1 if failed else 0)
