#!/usr/bin/env python3
"""The proofs of commands, from the command line, Python and HTTP, on four hosts. Speaks TAP.

  live_receipts.py PROGRAM

The cases build on each other.
"""
import asyncio
import json
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from four_hosts_bed import OPERATOR, OWNERS, WAIT, FourHosts, four_hosts
from hosts_bed import ask, fix_writers, must
from program import PROGRAM, ROOT, Ran, run
from service_bed import need_python_library
from tap import PATIENCE, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

RULES = '--program', str(Path(__file__).with_name('till.py').resolve())
FIVE, TOO_MUCH = {'account': 'ann', 'amount': 5}, {'account': 'ann', 'amount': 500}


def pay(arguments: object, *options: object, key: tuple[str, ...] = OPERATOR) -> Ran:
    return run('call', 'site', 'till', 'pay', json.dumps(arguments), *key, *options, *(() if '--timeout' in options else WAIT))


def total(account: str = 'ann') -> int:
    return int(must('call', 'site', 'till', 'total', json.dumps({'account': account}), *WAIT))


def checked(proof: str, *options: object, trust: str = 'site', status: int = 0) -> Any:
    assert (ran := run('check', 'proof', proof, '--trust', trust, *options, '--json')).status == status, ran
    return ran.err if (printed := json.loads(ran.out)).keys() == {'error'} else printed


def checked_text(proof: str) -> Any:
    Path('text.proof').write_text(proof, encoding='utf-8')
    return checked('text.proof')


def raised(action: Callable[[], object]) -> Any:
    try:
        action()
    except Exception as e:
        return e
    raise AssertionError('it has not failed')


def signal_hosts(h: FourHosts, number: int) -> None:
    for node in h.nodes.values():
        node.send_signal(number)


def found(h: FourHosts, *, tolerates_liars: bool) -> None:
    owners = OWNERS if tolerates_liars else OWNERS[:3]
    must('compose', 'organism', 'till', RULES[1], *OPERATOR, '--admit', h.operator, '--public', '--hosts', *h.contacts[:len(owners)], '-o', 'till.toml')
    fix_writers('till.toml')
    if not tolerates_liars:
        Path('till.toml').write_text(re.sub(r'(?m)^trust.*', 'trust = "all"', Path('till.toml').read_text(encoding='utf-8')), encoding='utf-8')
    for host in owners:
        must('host', 'configure', 'till.toml', '--found', *RULES, *h.place(host))
    h.start(*owners)
    must('committee', 'till.toml', '--wait', *WAIT)
    h.publish()
    until(lambda: run('call', 'site', 'till', 'reset', *OPERATOR).status == 0, 'the first command')


def saved(h: FourHosts) -> None:
    """--proof saves the proof of an acceptance and of a rule's refusal"""
    need_python_library()
    found(h, tolerates_liars=True)
    shutil.copytree('site', 'first')
    assert (ran := pay(FIVE, '--proof', 'paid.proof')) == (0, '5\n', ''), ran
    assert (ran := pay(TOO_MUCH, '--proof', 'declined.proof')).status == 1 and 'too much' in ran.err, ran
    assert checked_text(pay(FIVE, '--proof', '-').out)['answer'] == total() == 10
    must('call', 'site', 'till', 'total', '{"account": "ann"}', '--proof', 'query.proof', *WAIT)


def unwritable(h: FourHosts) -> None:
    """nothing is sent if the file cannot be written, or holds a key, a program or a receipt"""
    Path('mine.py').write_text('print()\n', encoding='utf-8')
    kept = {name: Path(name).read_bytes() for name in ('operator.key', 'mine.py', 'paid.proof')}
    for path in 'missing/x.proof', 'site', *kept:
        ran = pay(FIVE, '--proof', path, '--json=errors')
        assert ran.status == 2 and json.loads(ran.out)['error']['applied'] == 'no', ran
    ran = run('call', 'site', 'till', 'total', '{"account": "ann"}', '--proof', 'paid.proof', *WAIT)
    assert ran.status == 2 and 'a receipt' in ran.err, ran
    assert total() == 10 and all(Path(name).read_bytes() == content for name, content in kept.items())


def written_too_late(h: FourHosts) -> None:
    """if the folder is removed meanwhile, it says that the command was applied, and prints the proof"""
    (folder := Path('gone')).mkdir()
    before = folder.stat().st_mtime_ns
    words = 'call', 'site', 'till', 'pay', '{"account": "late", "amount": 1}', *OPERATOR, *WAIT, '--proof', 'gone/x', '--json=errors'

    def remove_once_checked() -> bool:
        return folder.stat().st_mtime_ns != before and not any(folder.iterdir()) and not shutil.rmtree(folder)

    until(lambda: time.time_ns() > before + 20_000_000, 'a later time stamp')
    signal_hosts(h, signal.SIGSTOP)
    with subprocess.Popen([PROGRAM, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            until(remove_once_checked, 'the check of the file')
        finally:
            signal_hosts(h, signal.SIGCONT)
        out, err = process.communicate(timeout=2 * PATIENCE)
    assert process.returncode != 0 and json.loads(out)['error']['applied'] == 'yes' and 'was applied' in err, (out, err)
    assert checked_text(err.splitlines()[-1])['answer'] == total('late') == 1


def without_receipt(h: FourHosts) -> None:
    """a refusal by the ACL writes nothing, and says so"""
    ran = pay(FIVE, '--proof', 'stranger.proof', key=())
    assert ran.status == 1 and 'stranger.proof is not written' in ran.err and not Path('stranger.proof').exists(), ran


def from_python(h: FourHosts) -> None:
    """Python gets and verifies receipts, also after a timeout"""
    from coalition import Agent, Refused, TimedOut, check_receipt, read_key
    one = {'account': 'py', 'amount': 1}
    with Agent(key=read_key('operator.key')) as agent:
        till = agent.bind_file('site', 'till')
        receipt = till.call_with_receipt('pay', one, timeout=PATIENCE)
        refusal = raised(lambda: till.call_with_receipt('pay', TOO_MUCH, timeout=PATIENCE))
        assert isinstance(raised(lambda: till.call_with_receipt('total', {'account': 'py'})), ValueError)
        signal_hosts(h, signal.SIGSTOP)
        late = raised(lambda: till.call_with_receipt('pay', one, timeout=0.3))
        signal_hosts(h, signal.SIGCONT)
        assert isinstance(late, TimedOut), late
        assert check_receipt(late.retry(PATIENCE).proof, 'site', 'pay', one).value == total('py') == 2
    proven = check_receipt(receipt.proof, 'site', 'pay', one, sender=h.operator, max_age=3600)
    assert (receipt.value, proven.value, proven.command_id) == (1, 1, checked_text(receipt.proof.hex())['command_id'])
    declined = check_receipt(refusal.proof, 'site', 'pay', TOO_MUCH)
    assert isinstance(refusal, Refused) and 'too much' in str(raised(lambda: declined.value))
    for wrong in (lambda: check_receipt(receipt.proof, 'site', 'pay', FIVE), lambda: check_receipt(receipt.proof, 'site', 'reset'),
                  lambda: check_receipt(receipt.proof, 'site', 'pay', one, sender=h.peer['north'])):
        assert isinstance(raised(wrong), Refused)


def from_asyncio(h: FourHosts) -> None:
    """so does asyncio"""
    from coalition import aio, check_receipt

    async def send(arguments: object) -> Any:
        async with aio.Agent('site', key_file='operator.key', timeout=PATIENCE) as me:
            return await me.call_with_receipt('till', 'pay', arguments)

    one = {'account': 'aio', 'amount': 1}
    assert check_receipt(asyncio.run(send(one)).proof, 'site', 'pay', one).value == 1
    assert check_receipt(raised(lambda: asyncio.run(send(TOO_MUCH))).proof, 'site', 'pay', TOO_MUCH).refusal


def over_http(h: FourHosts) -> None:
    """HTTP gives the proof of an acceptance and of a refusal, and the same in a replay after a crash"""
    one, path = json.dumps({'account': 'http', 'amount': 1}).encode(), '/v1/till/calls/pay'
    with Gateway('site', *OPERATOR, *map(str, WAIT)) as g:
        def both() -> tuple[str, str]:
            status, answer = g.ask(f'{path}?proof=true', one, {'Idempotency-Key': 'a'})
            assert status == 200, g.error
            assert g.ask(f'{path}?proof=true', json.dumps(TOO_MUCH).encode(), {'Idempotency-Key': 'b'}) == (422, 'refused')
            return answer['proof'], g.error['proof']

        first = both()
        g.crash_and_restart()
        assert both() == first and [checked_text(proof)['verdict'] for proof in first] == ['accepted', 'declined']
        assert g.ask(path, one) == (200, {'answer': '2', 'certified': True})
        operation = g.get('/openapi.json')['paths']['/v1/till/calls/Pay']['post']
        assert 'proof' in json.dumps(operation['parameters']), operation


def replaced(h: FourHosts) -> None:
    """after a host is replaced, the first handshake verifies a proof that the new host has signed"""
    h.lose('west')
    said = h.join('new', '--replaces', 'west', *RULES)
    for host in h.present:
        run('host', 'agree', host, re.findall(r'host agree NODE (\w+)', said)[-1], *WAIT)
    h.await_health('new')
    h.kill('east')
    assert (ran := pay(FIVE, '--proof', 'later.proof')).status == 0, ran
    verdict = checked('later.proof', trust='first')
    assert verdict['epoch'] > checked('paid.proof')['epoch'] and h.peer['new'] in verdict['signers'], verdict
    h.start('east')
    h.await_health('new')


def rotated(h: FourHosts) -> None:
    """proofs from before and after a rotation are verified by the handshakes from before and after it"""
    must('rotate', 'north', '--component', 'till', '--admit', ask('key', 'new', 'writer.key')['peer'], *OPERATOR, '-o', 'next', '--detach')
    for host in *h.present, 'new':
        run('host', 'agree', host, '--yes', *WAIT)
    old = checked('paid.proof')['deployment']

    def is_of_successor() -> bool:
        Path('rotated.proof').unlink(missing_ok=True)
        return pay(FIVE, '--proof', 'rotated.proof').status == 0 and checked('rotated.proof', trust='first')['deployment'] != old

    until(is_of_successor, 'the rotation')
    until(lambda: run('handshake', 'north', '-o', 'last').status == 0, 'a handshake')
    for proof in 'paid.proof', 'later.proof', 'rotated.proof':
        assert checked(proof, trust='first') == checked(proof, trust='last')


def offline(h: FourHosts) -> None:
    """with all hosts off, a command gets no proof, and `check proof` shows the earlier ones"""
    h.kill(*h.nodes)
    assert pay(FIVE, '--proof', 'none.proof', '--timeout', 1).status == 3 and not Path('none.proof').exists()
    verdict = checked('paid.proof', '--command', 'pay', '--arguments', json.dumps(FIVE), '--caller', h.operator)
    assert {'verdict': 'accepted', 'command': 'Pay', 'arguments': FIVE, 'answer': 5, 'sender': h.operator}.items() <= verdict.items(), verdict
    assert abs(verdict['time_ms'] / 1000 - Path('paid.proof').stat().st_mtime) < PATIENCE
    verdict = checked('declined.proof')
    assert (verdict['verdict'], verdict['cause'], verdict['arguments']) == ('declined', 'rule', TOO_MUCH) and 'answer' not in verdict, verdict
    assert len(re.findall('(?m)^verdict', must('check', 'proof', 'declined.proof', '--trust', 'site'))) == 1


def another_subject(h: FourHosts) -> None:
    """the options refuse a valid proof of something else"""
    for reason, *words in (('another command', 'paid.proof', '--command', 'reset'),
                           ('other arguments', 'paid.proof', '--command', 'pay', '--arguments', json.dumps(TOO_MUCH)),
                           ('another sender', 'paid.proof', '--caller', h.peer['north']),
                           ('not for a query', 'paid.proof', '--query', 'total'),
                           ('not for a key', 'paid.proof', '--surface', 'totals'),
                           ('not for a command', 'query.proof', '--command', 'pay')):
        assert reason in checked(*words, status=1)['reason']
    assert 'no command' in checked('paid.proof', '--command', 'total', status=2)


def by_trust_file(h: FourHosts) -> None:
    """a trust file shows a receipt as bytes, and both checks refuse an altered one"""
    fingerprint, true = ask('trust', 'export', 'site', '-o', 'trust')['fingerprint'], checked('paid.proof')
    assert ask('check', 'proof', 'paid.proof', '--trust', 'trust', '--expect', fingerprint)['receipt'] == {k: true[k] for k in ('sender', 'command_hex', 'answer_hex')}
    assert 'covers no calls' in checked('paid.proof', '--expect', fingerprint, '--command', 'pay', status=2)
    Path('altered.proof').write_text(Path('paid.proof').read_text(encoding='utf-8').replace(b'\3ann'.hex(), b'\3bob'.hex()), encoding='utf-8')
    assert checked('altered.proof', status=1)['verdict'] == 'refused' and not ask('check', 'proof', 'altered.proof', '--trust', 'trust', '--expect', fingerprint)['valid']


def default_trust(h: FourHosts) -> None:
    """under trust = "all", each interface refuses before it sends"""
    from coalition import Agent, read_key
    with four_hosts() as other:
        found(other, tolerates_liars=False)
        ran = pay(FIVE, '--proof', 'none.proof', '--json=errors')
        error = json.loads(ran.out)['error']
        assert (ran.status, error['cause'], error['applied']) == (1, 'not_certified', 'no') and 'trust = "all"' in ran.err, ran
        with Agent(key=read_key('operator.key')) as agent:
            failure = raised(lambda: agent.bind_file('site', 'till').call_with_receipt('pay', FIVE))
            assert (failure.cause, failure.applied) == ('not_certified', 'no'), failure
        with Gateway('site', *OPERATOR) as g:
            assert g.ask('/v1/till/calls/pay?proof=true', json.dumps(FIVE).encode()) == (409, 'refused') and g.error['applied'] == 'no', g.error
        assert total() == 0 and not Path('none.proof').exists()


CASES = [saved, unwritable, written_too_late, without_receipt, from_python, from_asyncio, over_http, replaced, rotated, offline,
         another_subject, by_trust_file, default_trust]

with four_hosts() as hosts:
    sys.exit(1 if play(CASES, hosts, go_on=False) else 0)
