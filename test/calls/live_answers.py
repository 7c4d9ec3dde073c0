#!/usr/bin/env python3
"""Who vouches for what `call` and `get` print, while one owner of four runs an edited program. Speaks TAP.

  live_answers.py PROGRAM READ_PROOF

The cases build on each other.
"""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from answers_bed import ACCOUNTS, IDLE, OPENING, SOURCE, WAIT, call, listing, total, transfer
from four_hosts_bed import OPERATOR, OWNERS, FourHosts, four_hosts
from hosts_bed import ask, must
from program import run
from service_bed import need_python_library
from tap import PATIENCE, play, until

READ_PROOF = os.path.abspath(sys.argv[2])
LIE = 777
MISSING = '{"account": 20000}'
CERTIFIED = {'answer': OPENING, 'certified': True, 'vouched': 'certified'}


def answer(*words: object) -> Any:
    assert (ran := call(*words, '--json')).status == 0 and not ran.err, ran
    return json.loads(ran.out)


def checked(proof: str, *options: object, trust: str = 'site', status: int = 0) -> Any:
    assert (ran := run('check', 'proof', proof, '--trust', trust, *options, '--json')).status == status, ran
    return ran.err if (printed := json.loads(ran.out)).keys() == {'error'} else printed


def refused(reason: str, proof: str, *options: object, trust: str = 'site') -> None:
    verdict = checked(proof, *options, trust=trust, status=1)
    assert verdict['verdict'] == 'refused' and reason in verdict['reason'], verdict
    error = verdict['error']
    assert error['message'] == verdict['reason'] and error['cause'] != 'other' and error['applied'] == 'no', error


def liar_of(h: FourHosts) -> str:
    """It leads first, and clients dial it first."""
    return min(OWNERS, key=h.peer.__getitem__)


def found(h: FourHosts, *, tolerates_liars: bool) -> None:
    """With trust = "all" there are three hosts, and no edited program."""
    owners = OWNERS if tolerates_liars else OWNERS[:3]
    Path('bank.py').write_text(SOURCE, encoding='utf-8')
    Path('edited.py').write_text(SOURCE.replace('FORGED = 0', f'FORGED = {LIE}'), encoding='utf-8')
    must('compose', 'organism', 'bank', 'bank.py', *OPERATOR, '--public', '--hosts', *h.contacts[:len(owners)], '-o', 'bank.toml')
    if not tolerates_liars:
        Path('bank.toml').write_text(re.sub(r'(?m)^trust.*', 'trust = "all"', Path('bank.toml').read_text(encoding='utf-8')), encoding='utf-8')
    for host in owners:
        program = 'edited.py' if tolerates_liars and host == liar_of(h) else 'bank.py'
        must('host', 'configure', 'bank.toml', '--found', '--program', program, *h.place(host))
    h.start(*owners)
    must('committee', 'bank.toml', '--wait', *WAIT)
    h.publish()
    until(lambda: call('open', *OPERATOR).status == 0, 'the first command')


def warnings(h: FourHosts, host: str) -> list[str]:
    """Without the true one of the liar's edited program, which comes once the hosts have compared theirs."""
    return [f['what'] for f in h.findings(host) if 'different programs' not in f['what']]


def founded(h: FourHosts) -> None:
    """four owners found a bank with majority trust, and `doctor` warns at most of the edited program"""
    need_python_library()
    found(h, tolerates_liars=True)
    assert not (found_too := warnings(h, 'north')), found_too


def outvoted(h: FourHosts) -> None:
    """answers and refusals are true and certified; only --one-member shows the lie"""
    alone: set[int] = set()

    def heard_both() -> bool:
        said = answer('balance', IDLE, '--one-member')
        assert (said['certified'], said['vouched']) == (False, 'one_member'), said
        alone.add(said['answer'])
        return OPENING + LIE in alone

    until(heard_both, 'the edited program to answer')
    for _ in range(12):
        assert answer('balance', IDLE) == answer('balance', IDLE, '--certified') == CERTIFIED
        assert (ran := call('balance', MISSING)).status == 1 and 'no such account' in ran.err, ran
    assert answer('move', '{"payer": 1, "payee": 2}', *OPERATOR) == CERTIFIED | {'answer': None}


def reported(h: FourHosts) -> None:
    """`doctor` and `status` name the edited member to the other owners"""
    liar = liar_of(h)
    honest = next(host for host in OWNERS if host != liar)

    def confirmed() -> Any:
        call('balance', IDLE)
        shown = [f for c in ask('status', honest)['spanned'] for f in c['health'] if f['confirmed']]
        return shown if any(f['kind'] == 'outvoted-answer' for f in shown) else None

    findings = until(confirmed, 'a report')
    assert [f['kind'] for f in findings if 'different programs' not in f['what']] == ['outvoted-answer'], findings
    accusation = 'has signed another answer to a query'
    for words in ('doctor', honest), ('status', honest), ('status', '--node', honest):
        lines = [line for line in must(*words).splitlines() if accusation in line]
        assert lines and all(h.peer[liar][:16] in line for line in lines), (words, lines)
    until(lambda: any(accusation in Path(f'{host}.log').read_text(encoding='utf-8') for host in OWNERS if host != liar), 'a line in a log')


def not_deterministic(h: FourHosts) -> None:
    """a query that reads its process id fails, unless only one member is asked"""
    assert (ran := call('refuse_with_pid')).status == 1 and 'reads a clock' in ran.err and 'refuses' not in ran.err, ran
    for options in [], ['--certified'], ['--proof', 'pid.proof']:
        ran = call('pid', *options, '--json=errors')
        assert ran.status == 1 and '--one-member' in ran.err and json.loads(ran.out)['error']['cause'] == 'not_certified', ran
    assert not Path('pid.proof').exists()
    assert answer('pid', '--one-member')['vouched'] == 'one_member'
    assert any('another answer' in f['what'] for f in h.findings('north')), 'the outvoted member is hidden'


def slow(h: FourHosts) -> None:
    """if the time suffices for one member but not for two, the timeout names --one-member"""
    assert (ran := call('slow', '--timeout', '1200ms')).status == 3 and '--one-member' in ran.err and not ran.out, ran
    assert answer('slow', '--one-member')['answer'] == answer('slow')['answer'] == 1


def misuse(h: FourHosts) -> None:
    """the options of queries send no command, exclude each other, and overwrite no source"""
    before = answer('balance', '{"account": 1}')
    for option in ['--certified'], ['--one-member']:
        ran = call('move', '{"payer": 1, "payee": 2}', *OPERATOR, *option)
        assert ran.status == 2 and 'applies only to queries' in ran.err, ran
    for option in ['--certified'], ['--one-member'], ['--proof', 'move.proof']:
        assert call(*option).status == call('balance', '--mandate', '5/m', *option).status == 2
    assert answer('balance', '{"account": 1}') == before
    assert call('balance', IDLE, '--one-member', '--certified').status == call('balance', IDLE, '--one-member', '--proof', 'p').status == 2
    assert call('balance', IDLE, '--proof', 'bank.py').status == 2 and Path('bank.py').read_text(encoding='utf-8') == SOURCE


def ranges(h: FourHosts) -> None:
    """a listing of three pages keeps its version during a transfer, also with --stale or a --limit"""
    for options in (), ('--stale',), ('--limit', str(ACCOUNTS)):
        with listing(*options) as printed:
            transfer()
        assert (total(printed[0]), printed[1]) == (ACCOUNTS * OPENING, ''), printed[1]
    page = ask('get', 'site', '--map', 'balances', '--from', 7, '--limit', 2, *WAIT)
    assert ([e['key'] for e in page['entries']], page['more']) == ([7, 8], True), page


def proofs_saved(h: FourHosts) -> None:
    """--proof saves an answer's proof and a refusal's"""
    assert answer('balance', IDLE, '--proof', 'answer.proof', *OPERATOR) == CERTIFIED
    assert (ran := call('balance', MISSING, '--proof', 'refusal.proof')).status == 1 and 'no such account' in ran.err, ran
    Path('printed.proof').write_text(call('balance', IDLE, '--proof', '-').out, encoding='utf-8')
    Path('read.proof').write_bytes(subprocess.run([READ_PROOF, 'site/handshake.json'], check=True, stdout=subprocess.PIPE, timeout=2 * PATIENCE).stdout)
    must('get', 'site', '--map', 'balances', 5000, '--proof', 'key.proof', *WAIT)


def replaced(h: FourHosts) -> None:
    """once the edited host is replaced, the first handshake gives certified answers and verifies their proofs"""
    liar = liar_of(h)
    shutil.copytree('site', 'first')
    h.lose(liar)
    assert answer('balance', IDLE, '--proof', 'three.proof') == CERTIFIED
    said = h.join('new', '--replaces', liar, '--program', 'bank.py')
    for host in h.present:
        run('host', 'agree', host, said.rpartition('host agree NODE ')[2].split()[0].strip('`'), *WAIT)
    h.await_health('new')
    assert not warnings(h, h.present[0])
    h.kill(h.present.pop())
    assert answer('balance', IDLE, '--proof', 'later.proof') == CERTIFIED
    verdict = checked('later.proof', trust='first')
    assert verdict['epoch'] > checked('answer.proof')['epoch'] and h.peer['new'] in verdict['signers'], verdict
    assert checked('three.proof')['answer'] == OPENING


def transaction_ended(h: FourHosts) -> None:
    """a listing goes on after the members have restarted, and says why its pages differ"""
    with listing() as printed:
        transfer()
        h.kill(*(running := list(h.nodes)))
        h.start(*running)
        until(lambda: call('balance', IDLE).status == 0, 'the hosts')
    assert total(printed[0]) == ACCOUNTS * OPENING + 1 and 'no read transaction held it' in printed[1], printed[1]


def too_few(h: FourHosts) -> None:
    """with half of the hosts down there is no answer, and no fallback"""
    h.kill('new')
    for options in (), ('--proof', 'none.proof'):
        assert (ran := call('balance', IDLE, *options, '--timeout', 1)).status == 3 and not ran.out, ran
    assert not Path('none.proof').exists()
    h.kill(*h.nodes)


def offline(h: FourHosts) -> None:
    """with all hosts off, `check proof` shows an answer, a refusal and a transaction's versions"""
    verdict = checked('answer.proof', '--query', 'balance', '--arguments', IDLE, '--caller', h.operator, '--max-age', '1h')
    assert {key: verdict[key] for key in ('verdict', 'query', 'arguments', 'answer', 'caller', 'members')} == {
        'verdict': 'answered', 'query': 'Balance', 'arguments': json.loads(IDLE), 'answer': OPENING, 'caller': h.operator, 'members': 4}
    assert sorted(verdict['signers']) == sorted(h.peer[host] for host in OWNERS if host != liar_of(h)) and verdict['entry'] > 0, verdict
    assert checked('printed.proof')['answer'] == OPENING
    verdict = checked('refusal.proof')
    assert (verdict['verdict'], verdict['cause']) == ('declined', 'rule') and 'no such account' in verdict['refusal'] and 'answer' not in verdict, verdict
    assert not [line for line in must('check', 'proof', 'refusal.proof', '--trust', 'site').splitlines() if line.startswith('answer')]
    versions = {v['surface']: v['version'] for v in checked('read.proof')['versions']}
    assert versions == {'balances': checked('key.proof')['version'], 'notes': 0}, versions


def another_subject(h: FourHosts) -> None:
    """the options refuse a valid proof of something else"""
    refused('another query', 'answer.proof', '--query', 'pid')
    refused('other arguments', 'answer.proof', '--query', 'balance', '--arguments', MISSING)
    refused('another caller', 'refusal.proof', '--caller', h.operator)
    refused('not for a key', 'answer.proof', '--surface', 'balances', '--key', 5000)
    refused('not for a key', 'read.proof', '--from', 0)
    refused('a read transaction', 'read.proof', '--query', 'balance')
    refused('not for a query', 'key.proof', '--query', 'balance')
    refused('not for a query', 'key.proof', '--caller', h.operator)
    refused('old', 'answer.proof', '--max-age', '1m', '--at', checked('answer.proof')['time_ms'] // 1000 + 3600)
    assert 'no query' in checked('answer.proof', '--query', 'move', status=2)
    assert 'the query is' in checked('answer.proof', '--query', 'balance', '--arguments', '{"acount": 1}', status=2)


def altered(h: FourHosts) -> None:
    """a proof with another answer, query, caller or signature is refused, also with a trust file"""
    fingerprint = ask('trust', 'export', 'site', '-o', 'trust')['fingerprint']
    proof, true = Path('answer.proof').read_text(encoding='utf-8'), checked('answer.proof')
    shown = ask('check', 'proof', 'answer.proof', '--trust', 'trust', '--expect', fingerprint)
    assert shown['answer'] == {key: true[key] for key in ('caller', 'entry', 'query_hex', 'answer_hex')} and shown['items'] == [], shown
    assert ask('check', 'proof', 'read.proof', '--trust', 'trust', '--expect', fingerprint)['answer']['versions'] == checked('read.proof')['versions']
    assert ask('check', 'proof', 'refusal.proof', '--trust', 'trust', '--expect', fingerprint)['answer']['refusal'] == checked('refusal.proof')['refusal']
    ends = [proof.rindex(true[key]) + len(true[key]) for key in ('answer_hex', 'query_hex', 'caller')]
    for end in *ends, proof.rindex(true['caller']) - 80:
        Path('altered.proof').write_text(f'{proof[:end - 1]}{int(proof[end - 1], 16) ^ 1:x}{proof[end:]}', encoding='utf-8')
        refused('', 'altered.proof')
        assert not ask('check', 'proof', 'altered.proof', '--trust', 'trust', '--expect', fingerprint)['valid']


def renamed_calls(h: FourHosts) -> None:
    """only the pin lets a stranger's handshake name the query"""
    text = Path('site/handshake.json').read_text(encoding='utf-8')
    client, trust = json.loads(text)['pin'], ask('trust', 'export', 'site')['fingerprint']
    assert checked('answer.proof', '--expect', client)['query'] == 'Balance'
    Path('renamed.json').write_text(re.sub(r'\bBalance\b', 'Debt', text), encoding='utf-8')
    assert checked('answer.proof', trust='renamed.json')['query'] == 'Debt'
    assert 'expected pin' in checked('answer.proof', '--expect', client, trust='renamed.json', status=2)
    verdict = checked('answer.proof', '--expect', trust, trust='renamed.json')
    assert not {'query', 'arguments', 'answer'} & set(verdict) and verdict['answer_hex'], verdict
    assert 'covers no calls' in checked('answer.proof', '--expect', trust, '--query', 'debt', trust='renamed.json', status=2)


def default_trust(h: FourHosts) -> None:
    """with trust = "all" one member answers without a warning, and --certified and --proof ask a majority"""
    earlier = os.path.abspath('answer.proof')
    with four_hosts() as other:
        found(other, tolerates_liars=False)
        assert answer('balance', IDLE) == CERTIFIED | {'certified': False, 'vouched': 'trusted'}
        assert answer('pid')['vouched'] == 'trusted' and call('pid', '--certified').status == 1
        assert answer('balance', IDLE, '--certified') == answer('balance', IDLE, '--proof', 'answer.proof') == CERTIFIED
        assert len(checked('answer.proof')['signers']) >= 2
        refused('', earlier)
        with listing() as printed:
            transfer()
        assert (total(printed[0]), printed[1]) == (ACCOUNTS * OPENING, ''), printed[1]


CASES = [founded, outvoted, reported, not_deterministic, slow, misuse, ranges, proofs_saved, replaced, transaction_ended, too_few, offline,
         another_subject, altered, renamed_calls, default_trust]

with four_hosts() as hosts:
    sys.exit(1 if play(CASES, hosts, go_on=False) else 0)
