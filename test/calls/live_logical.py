#!/usr/bin/env python3
"""Decimals, dates, times, UUIDs and an index reach every client as such.

  live_logical.py PROGRAM [module | javascript MODULE]
"""
import asyncio
import contextlib
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any
from uuid import UUID

import coalition
import coalition.aio
from build_bed import build, file_for, use_python
from coalition.ranges import check_range, read_range
from door_bed import Door
from hosts_bed import must
from program import ROOT, Up, run
from stock import node_modules
from tap import PATIENCE, Missing, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

MODE = sys.argv[2] if sys.argv[2:] else 'native'
CLIENT_MODULE = os.path.abspath(os.environ.get('CLIENT_MODULE', sys.argv[-1]))
OWN = '--program', 'invoices.py'
WAIT = '--timeout', str(int(PATIENCE))
CHECK = 'check', 'organism', 'invoices.toml', '--python', '.'.join(map(str, sys.version_info[:2]))
IDS = [str(UUID(int=n << 120 | n)) for n in range(4)]
ROWS = [{'amount': amount, 'due': due, 'sent': sent, 'rate': None} for amount, due, sent in (
    ('-12.50', '0001-01-01', '1969-12-31T23:59:59.999999Z'), ('-0.05', '1969-12-31', '1970-01-01T00:00:00Z'),
    ('12.00', '2000-02-29', '2027-01-05T09:30:00Z'), ('1250.00', '9999-12-31', '9999-12-31T23:59:59.500000Z'))]
running = contextlib.ExitStack()


def call(name: str, arguments: object, *options: object, site: str = 'site') -> Any:
    return run('call', site, name, json.dumps(arguments), *WAIT, *options)


def get(*words: str) -> str:
    ran = run('get', 'site', *words, *WAIT)
    assert ran.status == 0, ran
    return str(ran.out)


def column(*words: str) -> list[str]:
    return [line.split()[0] for line in get(*words).splitlines()]


def start() -> None:
    """the organism runs with an amount in its file, and takes texts and a default"""
    shutil.copy(Path(ROOT, 'test/calls/invoices.py'), '.')
    Path('invoices.toml').write_text('schema_version = 1\nkind = "organism"\nname = "invoices"\nacl = []\ntrust = "all"\n'
                                     '[content]\ntype = "invoices"\nfee = "0.5"\n', encoding='utf-8')
    file, own = 'invoices.toml', OWN
    if MODE == 'module':
        use_python()
        file, own = file_for(build('invoices.py', '-o', 'module.wasm'), file), ()
    up = running.enter_context(Up('.', file, (*own, '--journal'), name='run'))
    must('handshake', up.dir, '-o', 'site', *own)
    until(lambda: call('opens', {}).out == '"2000-01-01"\n', 'revision 1')
    answers = [call('add', {'id': IDS[n], 'invoice': ROWS[n]}).out.strip() for n in (2, 0, 3, 1)]
    assert answers == ['"14.00"', '"-10.50"', '"1252.00"', '"1.95"'], answers


def command_line() -> None:
    """the command line shows texts, and takes them as keys and bounds, also in proofs"""
    assert json.loads(get(IDS[0], '--map', 'invoices')) == ROWS[0]
    assert column('--map', 'amounts') == [row['amount'] for row in ROWS], get('--map', 'amounts')
    assert column('--map', 'amounts', '--from=-0.05', '--to', '1250') == ['-0.05', '12.00']
    assert ROWS[2]['sent'] in get('12', '--map', 'amounts')  # these digits are not hex
    assert [json.loads(key)['key'] for key in column('--map', 'by_due', '--to', '{"due": "1970-01-01"}')] == IDS[:2]
    assert get('-0.05', '--map', 'amounts', '--watch', '-n', '1').split()[:2] == ['put', '-0.05']
    past = run('history', 'site', '1250', '--map', 'amounts', '--key', 'run/operator.key', *WAIT)
    assert '"1250.00"' in past.out and IDS[3] in past.out and ROWS[3]['sent'] in past.out, past
    get('12.00', '--map', 'amounts', '--proof', 'proof.json')
    said = run('check', 'proof', 'proof.json', '--trust', 'site')
    assert said.status == 0 and '12.00' in said.out and ROWS[2]['sent'] in said.out, said
    assert '--from and --to' in run('get', 'site', '--map', 'amounts', '--prefix', '1', *WAIT).err


def mirror() -> None:
    """examples/mirror.py stores texts"""
    subprocess.run([sys.executable, Path(ROOT, 'examples/mirror.py'), 'site', 'invoices', 'run/operator.key', 'mirror.db'], check=True, timeout=PATIENCE)
    with contextlib.closing(sqlite3.connect('mirror.db')) as db:
        stored = {json.loads(key): json.loads(value) for key, value in db.execute("SELECT key, value FROM entries WHERE map = 'invoices'")}
    assert stored == {key: row | {'sent': datetime.fromisoformat(row['sent']).isoformat()} for key, row in zip(IDS, ROWS)}, stored


def csv() -> None:
    """an export has the texts, also negative amounts, and an import takes them back"""
    rows = get('--map', 'invoices', '--csv')
    assert f'{IDS[0]},-12.50,0001-01-01,1969-12-31T23:59:59.999999Z,null\n' in rows, rows
    header, body = rows.split('\n', 1)
    assert header == 'key,value.amount,value.due,value.sent,value.rate'
    Path('rows.csv').write_text(header.replace('key', 'id').replace('value', 'invoice') + '\n' + body, encoding='utf-8')
    assert '4 applied' in must('call', 'site', 'add', '--csv', 'rows.csv', *WAIT)
    assert get('--map', 'invoices', '--csv') == rows
    history = 'history', 'site', '--key', 'run/operator.key', '--complete', *WAIT
    assert 'declined' not in must(*history) and 'runtime.OpenSeries' in must(*history, '--all')
    Path('wrong.csv').write_text(Path('rows.csv').read_text(encoding='utf-8').replace('2000-02-29', '29.02.2000'), encoding='utf-8')
    assert 'line 4, column 3' in (ran := run('call', 'site', 'add', '--csv', 'wrong.csv', *WAIT)).err and 'a valid date' in ran.err, ran
    for text in ('id,invoice.amount,invoice.rate\nx,1.250,1\n', 'id;invoice.amount;invoice.rate\nx;1;-12.500\n'):
        Path('grouped.csv').write_text(text, encoding='utf-8')
        assert 'may group thousands' in (ran := run('call', 'site', 'add', '--csv', 'grouped.csv', *WAIT)).err, ran


def wrong_texts() -> None:
    """a number, or a text that would have to be rounded or guessed, is refused in C and in Python"""
    wrong = {'amount': [1250, 12.5, '12.505', '1e2', '', '.5', '5.', '+5', ' 5', '1,5', 'NaN', '9' * 37, None],
             'due': [20000, '2027-02-29', '1900-02-29', '0000-01-01', '2027-1-5', '2027-13-01', '2027-01-05T00:00:00Z'],
             'sent': [0, '2027-01-05', '2027-01-05T09:30:00', '2027-01-05T24:00:00Z', '2016-12-31T23:59:60Z',
                      '2027-01-05T09:30:00.0000001Z', '0001-01-01T00:00:00+00:01', '2027-01-05T09:30:00+24:00']}
    with coalition.Agent() as agent, Gateway('site', '--dir', 'wrong', *WAIT) as gateway:
        bond = agent.bind_file('site')
        for field, value in ((field, value) for field, values in wrong.items() for value in values):
            arguments = {'invoice': ROWS[0] | {field: value}}
            assert gateway.ask('/v1/invoices/calls/echo', json.dumps(arguments).encode()) == (400, 'argument'), value
            with contextlib.suppress(TypeError, ValueError):
                raise AssertionError(bond.call('echo', arguments, timeout=PATIENCE))
    ran = call('echo', {'invoice': ROWS[0] | {'amount': 1250}})
    assert ran.status == 2 and 'in quotes, like "1.50"' in ran.err, ran
    assert 'has no amount' in call('echo', {'invoice': {'due': '2027-01-05', 'sent': ROWS[0]['sent']}}).err
    listed = must('call', 'site')
    assert 'add {id:uuid,invoice:{amount:decimal(2),due:date,sent:datetime' in listed and '__' not in listed, listed
    assert 'a UUID' in call('add', {'id': IDS[0].replace('-', ''), 'invoice': ROWS[0]}).err


def structs() -> None:
    """the form that earlier releases use is still taken, and the rule is not run with an impossible date"""
    assert json.loads(call('echo', {'invoice': ROWS[0] | {'amount': {'decimal__times_1e2': -1250}}}).out) == ROWS[0]
    ran = call('add', {'id': IDS[0], 'invoice': ROWS[0] | {'due': {'date__days_since_1970': 2**31 - 1}}})
    assert ran.status == 1 and 'outside the years 1 to 9999' in ran.err, ran


def same_as_python() -> None:
    """the library reads and prints seeded values as Python's own modules do"""
    chance = random.Random(1)
    with Gateway('site', '--dir', 'same', *WAIT) as gateway, coalition.Agent() as agent:
        bond = agent.bind_file('site')
        for n in range(40):
            amount = Decimal(f'{[-2**127, 2**127 - 1, 0][n] if n < 3 else chance.randrange(-10**n // 100, 10**n // 100)}e-2')
            due = date.fromordinal(chance.randrange(1, date.max.toordinal()))
            sent = datetime(2, 1, 1, tzinfo=timezone.utc) + timedelta(microseconds=chance.randrange(3 * 10**17) | 1)
            local = sent.astimezone(timezone(timedelta(minutes=chance.randrange(-1439, 1440))))
            row = {'amount': f'{amount:f}', 'due': due.isoformat(), 'sent': local.isoformat(), 'rate': '0.1'}
            shown = gateway.ask('/v1/invoices/calls/echo', json.dumps({'invoice': row}).encode())[1]['answer']
            assert shown == row | {'sent': sent.isoformat().replace('+00:00', 'Z'), 'rate': '0.1000'}, (row, shown)
            assert bond.call('echo', invoice=row, timeout=PATIENCE) == {'amount': amount, 'due': due, 'sent': sent, 'rate': Decimal('0.1')}
            raw = {'amount': {'decimal__times_1e2': str(int(f'{amount:f}'.replace('.', '')))},
                   'due': {'date__days_since_1970': (due - date(1970, 1, 1)).days}}
            assert gateway.ask('/v1/invoices/calls/echo', json.dumps({'invoice': row | raw}).encode())[1]['answer'] == shown


def python() -> None:
    """Python has its own types, in calls, ranges of the index, proofs and stubs"""
    row = {'amount': Decimal('12'), 'due': date(2000, 2, 29), 'sent': datetime(2027, 1, 5, 9, 30, tzinfo=timezone.utc)}
    with coalition.Agent() as agent:
        bond = agent.bind_file('site').wait(PATIENCE)
        assert repr(bond.call('add', id=UUID(IDS[2]), invoice=row, timeout=PATIENCE)) == "Decimal('14.00')"
        page = read_range(bond, 'by_due', start={'due': date(1970, 1, 1)}, proof=True, timeout=PATIENCE)
        assert [key for _, key in check_range(page.proof, 'site', start={'due': '1970-01-01'}).entries] == list(map(UUID, IDS[2:]))
        assert [key for key, _ in read_range(bond, 'amounts', stop=Decimal(0), timeout=PATIENCE).entries] == [Decimal('-12.5'), Decimal('-0.05')]

    async def ask() -> object:
        async with coalition.aio.Agent('site', timeout=PATIENCE) as agent:
            return await agent.call('invoices', 'add', {'id': UUID(IDS[2]), 'invoice': row})
    assert asyncio.run(ask()) == Decimal(14)
    stubs = Path('site/invoices_stubs.pyi').read_text(encoding='utf-8')
    assert "'amount': _decimal.Decimal, 'due': _datetime.date" in stubs and stubs.count('import decimal as _decimal\n') == 1, stubs


def http_and_mcp() -> None:
    """HTTP, OpenAPI and MCP have the texts"""
    with Gateway('site', *WAIT) as gateway:
        assert gateway.get(f'/v1/invoices/maps/invoices/entry/{IDS[1]}')['value'] == ROWS[1]
        assert gateway.get('/v1/invoices/maps/amounts/entry/12')['value'] == ROWS[2]['sent']
        page = gateway.get('/v1/invoices/maps/amounts', **{'from': '-0.05', 'to': '1250'})
        assert [entry['key'] for entry in page['entries']] == ['-0.05', '12.00'], page
        fields = gateway.get('/openapi.json')['components']['schemas']['InvoicesAddArgumentsInvoice']['properties']
    assert [(field['type'], field['format']) for field in fields.values()] == [('string', f) for f in ('decimal', 'date', 'date-time', 'decimal')]
    with Door('site') as door:
        items = door.tool('read', surface='invoices:amounts', **{'from': '-0.05', 'to': '1250'})['items']
        assert ['-0.05' in json.dumps(items[0]), '12.00' in json.dumps(items[1]), len(items)] == [True, True, 2], items
        assert '"-12.50"' in json.dumps(door.tool('read', surface='invoices:invoices', key=IDS[0]))


def pins() -> None:
    """a handshake with other places does not have the pin"""
    text = Path('site/handshake.json').read_text(encoding='utf-8')
    pin, marker = json.loads(text)['pin'], 'tip:{decimal__times_1e2'
    assert marker in text
    for n, forgery in enumerate(('tip:{decimal__times_1e4', 'tip:{cents')):
        Path(f'forged{n}.json').write_text(text.replace(marker, forgery), encoding='utf-8')
        assert 'does not have the expected pin' in call('opens', {}, '--expect', pin, site=f'forged{n}.json').err
    assert call('opens', {}, '--expect', pin).status == 0


def changes() -> None:
    """`check organism` passes, and notices other places, also of an added field, and another index"""
    must(*CHECK, '--count', 10, '--against', 'site', *OWN)
    source = Path('invoices.py').read_text(encoding='utf-8')
    for old, new, said in (('Places(4)', 'Places(3)', "places of the value's field rate have changed"),
                           ("'due')", "'due', unique=True)", 'is now named UniqueIndexOf_invoices')):
        Path('changed.py').write_text(source.replace(old, new), encoding='utf-8')
        ran = run(*CHECK, '--count', 0, '--against', 'site', '--program', 'changed.py')
        assert ran.status == 1 and said in ran.err, ran


def javascript() -> None:
    """JavaScript has strings, takes a Date, and refuses numbers"""
    modules = node_modules('web')
    built = subprocess.run([Path(ROOT, 'tools/client-wasm'), CLIENT_MODULE], capture_output=True, text=True, check=False)
    if built.returncode == 77:
        raise Missing(built.stdout + built.stderr)
    assert built.returncode == 0, built
    shutil.copytree(Path(ROOT, 'npm'), 'npm')
    shutil.copy(Path(CLIENT_MODULE, 'client.wasm'), 'npm')
    Path('node_modules').symlink_to(modules)
    Path('try.mjs').write_text(f'''import {{connect}} from './npm/node.js';
        const client = await connect({{handshake: 'site', timeoutMs: {1000 * PATIENCE}}}), row = {json.dumps(ROWS[2])};
        const echo = async (fields) => (await client.call('invoices', 'echo', {{invoice: {{...row, ...fields}}}})).value;
        const said = [await echo({{sent: new Date(row.sent)}}), (await client.get('invoices', 'invoices', '{IDS[2]}')).value];
        for (const amount of [12, 12.5, 1200n]) said.push(await echo({{amount}}).catch((error) => error.code));
        said.push((await client.range('invoices', 'amounts', {{from: '-0.05', before: '1250'}})).map(({{key}}) => key));
        console.log(JSON.stringify(said));
        client.close();''', encoding='utf-8')
    said = json.loads(subprocess.check_output(['node', 'try.mjs'], timeout=4 * PATIENCE))
    assert said == [ROWS[2], ROWS[2], *['malformed'] * 3, ['-0.05', '12.00']], said
    types = subprocess.check_output(['node', 'npm/write-types.js', 'site'], text=True)
    assert '"amount": string; "due": string; "sent": string | Date' in types, types


CASES = {'native': [command_line, mirror, csv, wrong_texts, structs, same_as_python, python, http_and_mcp, pins, changes],
         'module': [command_line, structs, same_as_python, python], 'javascript': [javascript]}
with tempfile.TemporaryDirectory(prefix='logical-') as top, contextlib.chdir(top), running:
    os.environ['XDG_STATE_HOME'] = top
    failed = play([start, *CASES[MODE]], go_on=True)
sys.exit(1 if failed else 0)
