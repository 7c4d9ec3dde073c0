"""Journals, closed maps, indexes, receipts, proofs of answers and interrupted imports.

  stored_books.py PROGRAM

North, South and East keep a journal, and East's store is encrypted. A rotation has admitted Carl, and the hosts still have the retired log.
"""
import hashlib
import json
import shutil
import urllib.request
from pathlib import Path

from archive_bed import (HOSTS, WAIT, ask, call, calling, does, entries, hosts, lines, load, main, pick, refusal, replayed, same, started,
                         stored, then, today, verdict)
from program import PROGRAM
from tap import PATIENCE, until

AUDITOR = '--key', 'auditor.key', *WAIT
ROWS = 600


def history(*words):
    """The records, with a digest in place of the imports' many rows."""
    records = [{**pick(record, 'sender', 'command_id', 'command', 'arguments', 'outcome', 'answer', 'refusal', 'origin'),
                'changes': pick(record['changes'], 'op', 'surface', 'key', 'value', 'version')} for record in lines('history', *words)]
    rows = [record for record in records if record.get('command') == 'Row']
    return [record for record in records if record.get('command') != 'Row'], len(rows), hashlib.sha256(json.dumps(rows, sort_keys=True).encode()).hexdigest()


def check_history(*words):
    same('history', list(history('site', '--complete', *words)))


@stored('books', today)
def proofs(facts):
    """receipts, and proofs of answers, of an index and of a read transaction, verify with every host off"""
    for name in 'accepted', 'declined', 'answered', 'refused', 'own', 'index', 'transaction':
        same(f'{name}.proof', verdict(f'{name}.proof', 'first-site'))
    same('rotated.proof', verdict('rotated.proof', 'site'))
    pin = load('first-site/handshake.json')
    assert verdict('accepted.proof', 'first-site', '--expect', pin['client_fingerprint'], '--command', 'pay', '--caller', facts['peers']['ann'])
    same('a receipt, by a trust file', pick(
        ask('check', 'proof', 'accepted.proof', '--trust', 'books.trust', '--expect', pin['trust_fingerprint'])['receipt'],
        'sender', 'command_hex', 'answer_hex'))


@stored('books', today)
def files(_):
    """each log replays, and each journal is complete, also a copy and one from a backup"""
    for host in HOSTS:
        same(f'the replay of {host}', replayed(host, '--program', 'books.py'))
    shutil.rmtree('south')
    does('restore', 'south-backup', 'south', '--program', 'books.py')
    for folder in 'north', 'east', 'copy', 'south':
        check_history('--journal', folder)


def pay_through_the_gateway():
    with started(PROGRAM, 'gateway', 'site', '--dir', 'gateway', '--listen', '127.0.0.1:28790'):
        headers = {'Authorization': 'Bearer ' + Path('gateway/token').read_text(encoding='ascii').strip(), 'Idempotency-Key': 'order-17'}
        request = urllib.request.Request('http://127.0.0.1:28790/v1/books/calls/pay?proof=true',
                                         b'{"payer":"bob","payee":"ann","amount":"2.00"}', headers)
        return until(lambda: json.load(urllib.request.urlopen(request, timeout=PATIENCE)), 'the gateway')


def resume(name):
    """The rule refuses a row that is repeated or out of order."""
    assert ask('call', 'site', 'row', '--csv', f'{name}.csv', '--key', 'ann.key', *WAIT)['refused'] in (0, [])
    assert does('get', 'site', name, '--map', 'imported', *WAIT).strip() == str(ROWS)


def check_reads(facts):
    for name in 'accounts', 'by_ref', 'by_branch', 'imported':
        same(f'the map {name}', entries('site', name))
    same('the queries', [call('site', 'own_salaries', 'ann.key')['entries'], call('site', 'own_salaries', 'stranger.key')['entries'],
                         call('site', 'best_paid', 'ann.key'), call('site', 'limit', 'ann.key', name='größe')])
    for option, name in ('--map', 'salaries'), ('--map', 'by_salary'), ('--map', 'limits'), ('--stream', 'remarks'):
        assert refusal('get', 'site', option, name, '--key', 'ann.key', *WAIT)['cause'] == 'private', name
    check_history(*AUDITOR)
    same('the history after a cursor', list(history('site', '--after', facts['cursor'], *AUDITOR)))
    same("a key's history", history('site', facts['peers']['bob'], '--map', 'salaries', *AUDITOR)[0])
    refusal('history', 'site', '--key', 'stranger.key', *WAIT)


@stored('books', then)
def served(facts):
    """the hosts serve the maps, indexes and journals, keep the closed ones closed, and remember what a killed import and a gateway had sent"""
    with hosts(*HOSTS):
        check_reads(facts)
        assert pick(pay_through_the_gateway(), 'answer', 'proof') == pick(load('gateway-answer.json'), 'answer', 'proof')
        same('the map accounts', entries('site', 'accounts'))
        resume('killed')


@stored('books', today)
def written(facts):
    """today, three hosts finish a stopped import and take writes, which reach the indexes and the journal"""
    with hosts('north', 'south', 'east', healthy=False):
        new = {'name': 'dora', 'opened': '2026-12-31', 'ref': '123e4567-e89b-12d3-a456-426614174009', 'balance': '9.00'}
        does(*calling('first-site', 'open', 'carl.key', **new), '--proof', 'new.proof')
        assert verdict('new.proof', 'site')['verdict'] == 'accepted'
        assert refusal(*calling('site', 'open', 'carl.key', **new | {'name': 'erik'}))['cause'] == 'rule'
        assert [name for _, name in entries('site', 'by_branch', '--prefix', '{"branch": 7}')] == ['dora', 'bob', 'ann']
        resume('stopped')
        records, rows, _ = history('site', '--complete', *AUDITOR)
        assert [record['outcome'] for record in records[-2:]] == ['accepted', 'declined'], records[-2:]
        assert rows == ROWS + facts['imported']['killed']


main(proofs, files, served, written)
