"""Proofs from a real society and a real map, and what every form of the verifier must say about them."""
import base64
import contextlib
import json
import random
import tempfile
import types
from pathlib import Path

import program
from door_bed import Door
from program import Up, run
from service_bed import PYTHON
from tap import PATIENCE, until
from team_bed import running_team

RESULT = 'See <img src=x onerror=alert(1)> src/\u202eparse.c \N{CHECK MARK}'
ROOT = Path(__file__).resolve().parents[3]
MAP = 'trust = "all"\n' + (ROOT / 'examples/map.toml').read_text()
BANK = ROOT / 'lib/organism/test'


def exported(source):
    with tempfile.TemporaryDirectory() as folder:
        ran = run('trust', 'export', source, '-o', f'{folder}/trust')
        assert ran.status == 0, ran
        return Path(folder, 'trust').read_bytes(), ran.out.strip()


def map_proofs(folder, value):
    """Each call founds a committee with the same name and new keys."""
    folder.mkdir()
    (folder / 'map.toml').write_text(MAP)
    with Up(str(folder), str(folder / 'map.toml')) as up:
        assert run('put', up.file, 'greeting', value, '-t', PATIENCE).status == 0
        for key in 'greeting', 'nothing':
            run('get', up.file, key, '--proof', folder / key, '-t', PATIENCE)
        return (folder / 'greeting').read_bytes(), (folder / 'nothing').read_bytes(), exported(up.file)


def range_proofs(folder):
    folder.mkdir()
    (folder / 'map.toml').write_text(MAP.replace('"map"', '"ordered"'))
    with Up(str(folder), str(folder / 'map.toml')) as up, Door(up.file) as gateway:
        assert run('put', up.file, 'a', '0', 'job/1', 'open', 'job/2', 'done', 'job/3', 'late', '-t', PATIENCE).status == 0
        assert run('get', up.file, '--prefix', 'job/', '--proof', folder / 'jobs', '-t', PATIENCE).status == 0
        read = gateway.call('read', {'surface': 'demo:notes', 'prefix': 'job/', 'reverse': True, 'wait_s': 50})
        one = gateway.call('verify', {'ref': read['result']['structuredContent']['next'], 'key': 'job/2'})
        return types.SimpleNamespace(jobs=(folder / 'jobs').read_bytes(), read=json.dumps(read).encode(),
                                     one=json.dumps(one).encode(), trust=exported(up.file))


@contextlib.contextmanager
def as_program(folder, module):
    script, stock = folder / module, program.PROGRAM
    script.write_text(f'#!/usr/bin/env -S {" ".join(PYTHON)}\nimport sys\nsys.path.insert(0, {str(BANK)!r})\n'
                      f'from {module} import Bank\nBank.main()\n')
    script.chmod(0o755)
    program.use_program(str(script))
    try:
        yield
    finally:
        program.use_program(stock)


def grown_proofs(folder):
    """From an organism whose revision has added a field and a variant, with the handshakes from before and after it."""
    def call(operation, **arguments):
        return run('call', folder / 'new', 'bank', operation, json.dumps(arguments), '-t', PATIENCE).status == 0

    folder.mkdir()
    g = types.SimpleNamespace(entries={}, results={})
    with contextlib.ExitStack() as stack:
        with as_program(folder, 'bank'):
            up = stack.enter_context(Up(str(folder), str(BANK / 'bank.toml')))
            assert run('handshake', up.file, '--out', folder / 'new').status == 0
        with as_program(folder, 'bank_first'):
            assert run('handshake', up.file, '--out', folder / 'old').status == 0
        until(lambda: call('set_status', name='bob', status='Frozen'), 'revision 1')
        assert call('deposit', name='ann', amount=2, memo='rent') and call('deposit', name='cy', amount=3)
        for name, key in ('accounts', 'ann'), ('accounts', 'bob'), ('accounts', 'cy'), ('last_set', 'Frozen'):
            run('get', folder / 'new', '--map', name, key, '--proof', folder / key, '-t', PATIENCE)
            g.entries[key] = (folder / key).read_bytes()
        g.answers, g.decoded = {}, {}
        for handshake in 'old', 'new':
            assert run('call', folder / handshake, 'bank', 'show', '{"name": "ann"}', '--proof', folder / 'shown', '-t', PATIENCE).status == 0
            g.answers[handshake] = (folder / 'shown').read_bytes()
            for trusted in 'old', 'new':
                g.decoded[handshake, trusted] = json.loads(run('check', 'proof', folder / 'shown', '--trust', folder / trusted, '--json').out)
            with Door(str(folder / handshake)) as gateway:
                g.results[handshake] = json.dumps(gateway.call('read', {'surface': 'bank:accounts'})).encode()
        g.old_trust, g.trust = exported(folder / 'old'), exported(folder / 'new')
    return g


@contextlib.contextmanager
def proofs():
    with running_team() as team:
        s = types.SimpleNamespace(team=team, team_trust=exported(team.folder / 'team'))
        team.join('bob')
        with team.door('bob') as gateway:
            task = team.ask('agent', 'do', 'bob', 'post_task', 'Write the parser')['task']
            team.ask('agent', 'do', 'bob', 'take_task')
            ref = team.ask('agent', 'do', 'bob', 'finish_task', task, '--result', RESULT)['ref']
            s.task = json.dumps(gateway.call('verify', {'ref': ref})['result']).encode()
            s.texts = json.dumps(gateway.call('read', {'surface': 'board:texts'})).encode()
        s.present, s.absent, s.map_trust = map_proofs(team.folder / 'map', 'hello')
        s.forged, _, s.forger_trust = map_proofs(team.folder / 'forger', 'forged')
        s.grown = grown_proofs(team.folder / 'grown')
        s.ranges = range_proofs(team.folder / 'ranges')
        yield s


def refused(s, reason, *inputs):
    verdict = s.verify(*inputs)
    assert verdict['valid'] is False and reason in verdict['reason'] and 'items' not in verdict, verdict


def a_map_proof_shows_a_value_or_its_absence(s):
    verdict = s.verify(s.present, *s.map_trust)
    assert verdict['valid'] and verdict['surface'] == 'notes' and len(verdict['signers']) >= 2, verdict
    assert verdict['items'] == [{'key': 'greeting', 'present': True, 'value': 'hello'}]
    assert s.verify(s.absent, *s.map_trust)['items'] == [{'key': 'nothing', 'present': False}]


def a_range_proof_shows_its_entries_and_the_keys_next_to_them(s):
    r = s.ranges
    items = [{'key': f'job/{n}', 'present': True, 'value': value} for n, value in enumerate(('open', 'done', 'late'), 1)]
    for proof, shown, neighbours in ((r.jobs, items, {'lower': 'a'}), (r.read, items[::-1], {'lower': 'a'}),
                                     (r.one, items[1:2], {'lower': 'job/1', 'higher': 'job/3'})):
        verdict = s.verify(proof, *r.trust)
        assert (verdict.get('items'), verdict.get('range')) == (shown, neighbours), verdict
    last = b'\6\5job/3\5\4late'.hex().encode()
    refused(s, 'proof', r.jobs.replace(last, b'').replace(b'\3\6\5job/1'.hex().encode(), b'\2\6\5job/1'.hex().encode()), *r.trust)
    encoded = json.loads(r.read)['result']['_meta']['coalition/proof'].encode()
    altered = base64.urlsafe_b64encode(base64.urlsafe_b64decode(encoded + b'==').replace(b'late', b'lost')).rstrip(b'=')
    refused(s, 'proof', r.read.replace(encoded, altered).replace(b'"late', b'"lost'), *r.trust)
    refused(s, '', r.jobs, *s.map_trust)


def a_task_proof_shows_the_result_and_the_key_of_its_author(s):
    verdict = s.verify(s.task, *s.team_trust)
    assert (verdict['coalition'], verdict['component']) == ('team', 'board'), verdict
    event = verdict['items'][0]['value']
    assert (event['event'], event['body']) == ('Done', RESULT)
    assert event['author'] == s.team.does('key', 'show', 'bob/peer.key').strip()
    assert s.verify(s.texts, *s.team_trust)['items'] == [{'key': event['task'], 'present': True, 'value': 'Write the parser'}]
    renamed = s.task.replace(b'"bob', b'"eve')
    assert renamed != s.task and s.verify(renamed, *s.team_trust) == verdict


def a_value_of_a_newer_layout_is_verified_and_marked(s):
    def account(balance):
        return {'status': 'Open', 'recent': [{'amount': balance}], 'balance': balance}

    g = s.grown
    items = [{'key': 'ann', 'present': True, 'value': account(2), 'newer_layout': True},
             {'key': 'bob', 'present': True, 'value': {'hex': '020000'}, 'newer_layout': True},
             {'key': 'cy', 'present': True, 'value': account(3)}]
    assert g.old_trust[1] == g.trust[1]
    for trust in g.old_trust, g.trust:
        for item in items:
            verdict = s.verify(g.entries[item['key']], *trust)
            assert verdict.get('items') == [item], verdict
        assert s.verify(g.entries['Frozen'], *trust).get('items') == [{'key': {'hex': '02'}, 'present': True, 'value': 'bob', 'newer_layout': True}]
    for handshake, trust in ('old', g.old_trust), ('old', g.trust), ('new', g.trust):
        verdict = s.verify(g.results[handshake], *trust)
        assert sorted(verdict.get('items', []), key=lambda item: item['key']) == items, verdict
    refused(s, 'export the trust file again', g.results['new'], *g.old_trust)
    refused(s, 'not as it was certified', g.results['new'].replace(b'rent', b'gift'), *g.trust)


def an_answer_is_verified_and_stays_bytes(s):
    g = s.grown
    for handshake, proof in g.answers.items():
        verdict, decoded = s.verify(proof, *g.trust), g.decoded[handshake, handshake]
        assert verdict['valid'] and (verdict['surface'], verdict['items']) == ('', []), verdict
        assert verdict['answer'] == {key: decoded[key] for key in ('caller', 'entry', 'query_hex', 'answer_hex')}, verdict
        refused(s, 'another caller, query or answer', proof.replace(b'ann'.hex().encode(), b'bob'.hex().encode()), *g.trust)
        refused(s, 'does not list', proof, *s.team_trust)


def check_proof_decodes_an_answer_of_another_revision_or_says_what_it_lacks(s):
    decoded = s.grown.decoded
    assert decoded['new', 'new']['answer']['recent'] == [{'amount': 2, 'memo': 'rent'}] and 'note' not in decoded['new', 'new']
    assert decoded['old', 'old']['answer']['recent'] == [{'amount': 2}] and 'note' not in decoded['old', 'old']
    assert decoded['old', 'new']['query'] == 'Show' and 'not proven' in decoded['old', 'new']['note']
    assert 'answer' not in decoded['new', 'old'] and 'recent handshake' in decoded['new', 'old']['note']


def altered_proofs_are_refused(s):
    refused(s, '', s.present.replace(b'hello'.hex().encode(), b'jello'.hex().encode()), *s.map_trust)
    shown = s.task.replace(b'parse.c', b'parse.h')
    refused(s, 'not as it was certified', shown, *s.team_trust)
    proof = json.loads(s.task)['_meta']['coalition/proof'].encode()
    altered = base64.urlsafe_b64encode(base64.urlsafe_b64decode(proof + b'==').replace(b'parse.c', b'parse.h'))
    refused(s, 'not what was certified', shown.replace(proof, altered.rstrip(b'=')), *s.team_trust)


def a_committee_with_the_same_name_is_refused(s):
    assert s.verify(s.forged, *s.forger_trust)['valid']
    refused(s, '', s.forged, *s.map_trust)
    refused(s, 'does not match the fingerprint', s.forged, s.forger_trust[0], s.map_trust[1])
    refused(s, 'covers no keys', s.task, s.team_trust[0], s.team.fingerprint)


def flipped(digits, rng):
    changed = bytearray.fromhex(digits.decode())
    changed[rng.randrange(len(changed))] ^= 1 << rng.randrange(8)
    return changed.hex().encode()


def no_flipped_bit_changes_what_is_proven(s):
    rng = random.Random(1)
    header, digits = s.team_trust[0].split(b'\n', 1)
    entry, task = s.verify(s.present, *s.map_trust), s.verify(s.task, *s.team_trust)
    answer = s.verify(s.grown.answers['new'], *s.grown.trust)
    for _ in range(s.flips):
        for honest, verdict in ((entry, s.verify(flipped(s.present, rng), *s.map_trust)),
                                (answer, s.verify(flipped(s.grown.answers['new'], rng), *s.grown.trust)),
                                (task, s.verify(s.task, header + flipped(digits, rng), s.team_trust[1]))):
            assert verdict == honest or not (verdict['valid'] or 'could not finish' in verdict['reason']), verdict


def files_as_people_save_them_work_or_name_the_cause(s):
    def on_windows(text):
        return b'\xef\xbb\xbf' + text.replace(b'\n', b'\r\n')

    trust, fingerprint = s.team_trust
    indented = json.dumps(json.loads(s.task), indent=2).encode()
    assert s.verify(on_windows(indented), on_windows(trust), f' {fingerprint.upper()}\n')['valid']
    refused(s, 'UTF-16', s.task, trust.decode().encode('utf-16'), fingerprint)
    refused(s, 'UTF-16', s.task.decode().encode('utf-16'), trust, fingerprint)
    refused(s, 'cut off', s.task, trust[:-100], fingerprint)
    refused(s, 'cut off', s.task[:-100], trust, fingerprint)
    refused(s, 'not valid JSON', b'{"a":' * 100_000, trust, fingerprint)
    refused(s, 'trust export', trust, s.task, fingerprint)
    refused(s, 'does not list', s.present, trust, fingerprint)
    for wrong in fingerprint[:32], fingerprint + '00':
        refused(s, '64 hexadecimal digits', s.task, trust, wrong)


CASES = [a_map_proof_shows_a_value_or_its_absence, a_range_proof_shows_its_entries_and_the_keys_next_to_them,
         a_task_proof_shows_the_result_and_the_key_of_its_author,
         a_value_of_a_newer_layout_is_verified_and_marked, an_answer_is_verified_and_stays_bytes,
         check_proof_decodes_an_answer_of_another_revision_or_says_what_it_lacks, altered_proofs_are_refused,
         a_committee_with_the_same_name_is_refused, no_flipped_bit_changes_what_is_proven,
         files_as_people_save_them_work_or_name_the_cause]
