#!/usr/bin/env python3
"""An author's defaults reach the rule from every client, and every client learns that a stream's start is gone.

  live_defaults.py PROGRAM [module | javascript MODULE]
"""
import asyncio
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path

import coalition
import coalition.aio
from build_bed import build, file_for, use_python
from door_bed import Door
from hosts_bed import ask, must
from program import ROOT, Up, run
from stock import node_modules
from tap import PATIENCE, Missing, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway, Watch

MODE = sys.argv[2] if sys.argv[2:] else 'native'
CLIENT_MODULE = os.path.abspath(os.environ.get('CLIENT_MODULE', sys.argv[-1]))
OWN = '--program', 'cards.py'
WAIT = '--timeout', str(int(PATIENCE))
CHECK = 'check', 'organism', 'cards.toml', '--count', 0, '--python', '.'.join(map(str, sys.version_info[:2])), '--against'
ANN = {'card': {'holder': 'ann'}}
ORDER = {'order': {'cards': [{}, {'daily': None, 'online': False}], 'spare': {'daily': 1}, 'payment': {'Wire': {'iban': 'x'}}}}
ORDERED = ("Order(cards=(Limits(daily=500, online=True), Limits(daily=None, online=False)), "
           "spare=Limits(daily=1, online=True), payment=Wire(iban='x', urgent=True))")
CALLS = [('issue', ANN, 'as written'), ('order', ORDER, ORDERED), ('page', {}, '20 True'), ('page', {'newest': False}, '20 False'),
         ('search', {}, '() False')]
RETAINED, RECORDED = 65536, 66000
LOST = RECORDED - RETAINED
running = contextlib.ExitStack()


def call(name, arguments, *options, site='site'):
    return run('call', site, name, json.dumps(arguments), *WAIT, *options)


def handshake(site='site'):
    return json.loads(Path(site, 'handshake.json').read_text(encoding='utf-8'))


def organism_in(facts):
    return next(file for file in facts['files'] if '# neutral-form' in file['text'])


def edited(name, edit):
    facts = handshake()
    before = organism_in(facts)['text']
    organism_in(facts)['text'] = edit(before)
    assert organism_in(facts)['text'] != before
    Path(name).write_text(json.dumps(facts), encoding='utf-8')
    return name


def without_defaults(text):
    return re.sub(r'# neutral-defaults: .*\n', '', text)


def start():
    """the organism runs, and has a handshake"""
    shutil.copy(Path(ROOT, 'test/calls/cards.py'), '.')
    Path('cards.toml').write_text('schema_version = 1\nkind = "organism"\nname = "cards"\nacl = []\ntrust = "all"\n[content]\ntype = "cards"\n',
                                  encoding='utf-8')
    file, own = 'cards.toml', OWN
    if MODE == 'module':
        use_python()
        file, own = file_for(build('cards.py', '-o', 'module.wasm'), file), ()
    up = running.enter_context(Up('.', file, own, name='run'))
    must('handshake', up.dir, '-o', 'site', *own)
    until(lambda: call('issue', ANN).status == 0, 'the revision that adds a field')


def command_line():
    """`call` sends the defaults, also in short forms, and what is given stays"""
    for name, arguments, answer in CALLS:
        assert call(name, arguments).out.strip() == json.dumps(answer), call(name, arguments)
    assert 'Cash(counted=True)' in call('order', {'order': {'cards': [], 'payment': 'Cash'}}).out
    assert 'needs_approval=False, limit=None, regions=()' in call('issue', {'card': {
        'holder': 'bob', 'needs_approval': False, 'limit': None, 'regions': []}}).out
    assert '"size":20' in run('call', 'site').out
    must('handshake', 'site', '-o', 'again')
    assert call('issue', ANN, site='again').out.strip() == '"as written"'
    assert organism_in(handshake('again'))['text'].count('# neutral-defaults') == 1


def computed_default():
    """a default that is not a constant is not published, and its field must be given"""
    ran = call('once', {'request': {}})
    assert ran.status == 2 and 'request.nonce must be stated' in ran.err, ran
    assert call('once', {'request': {'nonce': None}}).status == 0
    said = run(*CHECK, 'site', *OWN).err
    assert 'request.nonce is not a short constant' in said and re.search(r'0\.6\.0.*Issue\.card\.needs_approval', said), said


def python():
    """so does Python, with and without asyncio"""
    with coalition.Agent() as agent:
        cards = agent.bind_file('site')
        assert [cards.call(name, arguments, timeout=PATIENCE) for name, arguments, _ in CALLS] == [answer for *_, answer in CALLS]
        assert 'must be stated' in refusal(lambda: cards.call('once', request={}))

    async def ask_all():
        async with coalition.aio.Agent('site', timeout=PATIENCE) as agent:
            return [await agent.call('cards', name, arguments) for name, arguments, _ in CALLS]
    assert asyncio.run(ask_all()) == [answer for *_, answer in CALLS]
    assert "'ceiling': _x.NotRequired[int]" in Path('site/cards_stubs.pyi').read_text(encoding='utf-8')


def refusal(attempt):
    try:
        return f'it answered {attempt()}'
    except (ValueError, coalition.MosaikError) as e:
        return str(e)


def http_and_mcp():
    """so do the HTTP routes and the tool `call`"""
    with Gateway('site', *WAIT) as gateway:
        for name, arguments, answer in CALLS:
            assert gateway.ask(f'/v1/cards/calls/{name}', json.dumps(arguments).encode())[1]['answer'] == answer
        card = gateway.get('/openapi.json')['components']['schemas']['CardsIssueArgumentsCard']
    assert card['required'] == ['holder'] and card['properties']['limit']['default'] == 500, card
    must('agent', 'new', 'me', '-o', 'me')
    Path('me/mandate.toml').write_text(run('call', 'site', '--mandate', '99/h', '--allow-commands').out, encoding='utf-8')
    with Door('site', '--home', 'me') as door:
        for number, (name, arguments, answer) in enumerate(CALLS):
            assert door.tool('call', role='cards', name=name, arguments=json.dumps(arguments), once=str(number))['untrusted'] == answer


def pin_without_defaults():
    """What handshakes of 0.7.0 state as `client_fingerprint`."""
    return ask('handshake', edited('bare.json', without_defaults), '-o', 'bare')['pin']


def pins():
    """the pin covers the defaults; a stored one from without them is accepted, and admits no default"""
    client, full = pin_without_defaults(), handshake()['pin']
    forged, bare = edited('forged.json', lambda text: text.replace('"size":20', '"size":21')), edited('bare.json', without_defaults)
    smuggled = edited('smuggled.json', lambda text: without_defaults(text).replace('"name":"Page"', '"name":"Page","defaults":{"size":21}'))
    assert call('page', {}, '--expect', full).out.strip() == '"20 True"'
    assert call('page', {}, site=forged).out.strip() == '"21 True"'
    assert call('page', {}, site=smuggled).status == 2
    for site in forged, bare:
        assert 'does not have the expected pin' in call('page', {'size': 1}, '--expect', full, site=site).err
    for site in 'site', forged, bare:
        assert call('page', {'size': 1, 'newest': True}, '--expect', client, site=site).out.strip() == '"1 True"'
    assert 'does not cover' in call('page', {}, '--expect', client, site=forged).err
    with coalition.Agent() as agent:
        assert 'does not cover' in refusal(lambda: agent.bind_file(forged, expect=client).call('page'))
    with coalition.Agent() as agent:
        assert agent.bind_file('site', expect=client).call('search', timeout=PATIENCE) == '() False'
    assert call('search', {}, '--expect', client).out.strip() == '"() False"'
    with coalition.Agent() as agent:
        assert agent.bind_file('site', expect=full).call('page', timeout=PATIENCE) == '20 True'
    with Gateway(forged, '--expect', client, '--dir', 'pinned', *WAIT) as gateway:
        assert gateway.ask('/v1/cards/calls/page', b'{}') == (400, 'argument') and 'does not cover' in str(gateway.error)


def against():
    """--against takes each file and folder that has the organism's layouts"""
    node = next(Path('run').glob('*/node.toml'))
    must('backup', node, '-o', 'backup', '--no-load', *OWN)
    Path('published.toml').write_text(organism_in(handshake())['text'], encoding='utf-8')
    must('handshake', 'published.toml', '-o', 'single', *OWN)
    assert 'organisms' not in handshake('single')
    Path('renamed.py').write_text(Path('cards.py').read_text(encoding='utf-8').replace('holder', 'owner'), encoding='utf-8')
    must(*CHECK, 'single', *OWN)
    must(*CHECK, 'published.toml', *OWN)
    for path in 'single', 'single/cards.json', 'published.toml', 'run/local.toml', node, node.with_name('state'), 'backup':
        ran = run(*CHECK, path, '--program', 'renamed.py')
        assert ran.status == 1 and 'is now named owner' in ran.err, (path, ran)
    assert 'states none of its layouts' in run(*CHECK, 'cards.toml', *OWN).err


def backup():
    """the module's rules also run in the process that loads a backup"""
    assert ask('backup', next(Path('run').glob('*/node.toml')), '-o', 'backup')['loaded']


def first_item(**where):
    with coalition.Agent() as agent:
        bond = agent.bind_file('site').wait(PATIENCE)
        with coalition.Feed(bond, bond.surface('events'), **where) as feed:
            item = feed.next(PATIENCE)
            return item.number, item.lost, feed.cursor


def lost_start():
    """a reader from the start, or from a position that is gone, learns how many items it missed"""
    tail = 'get', 'site', '--stream', 'events', '--oldest', '-n', 1, *WAIT
    assert call('record', {'n': 2}).status == 0
    assert run(*tail) == (0, '1 1\n', '')
    _, lost, cursor = first_item()
    assert lost == 0
    with Gateway('site', *WAIT) as gateway:
        assert 'lost' not in gateway.get('/v1/cards/streams/events')
        watch = Watch(gateway, '/v1/cards/streams/events/watch')
        assert watch.change() == ('item', {'index': '1', 'value': 1})
        watch.response.close()
    fill_stream(2)
    assert run(*tail) == (0, f'{LOST + 1} {LOST + 1}\n', f'lost: {LOST} items before {LOST + 1}\n'), run(*tail)
    assert first_item()[:2] == (LOST + 1, LOST) and first_item(after=cursor)[:2] == (LOST + 1, LOST - 1)
    first = {'index': str(LOST + 1), 'value': LOST + 1}
    with Gateway('site', '--dir', 'later', *WAIT) as gateway:
        page = gateway.get('/v1/cards/streams/events', limit=1)
        assert (page['items'], page['lost']) == ([first], str(LOST)), page
        assert 'lost' not in gateway.get('/v1/cards/streams/events', after=page['next'])
        with gateway.open('/v1/cards/streams/events?proof=true&limit=1') as proven:
            assert proven.headers['Lost-Items'] == str(LOST) and 'lost' not in json.load(proven)
        assert gateway.ask('/v1/cards/streams/events?after=1') == (409, 'stale') and gateway.error['lost'] == str(LOST - 1)
        fresh, resumed = Watch(gateway, watch.path), Watch(gateway, watch.path, watch.id)
        events = [fresh.change(), fresh.change()]
        assert events[0] == ('item', first | {'lost': str(LOST)}) and 'lost' not in events[1][1], events
        events = [resumed.change(), resumed.change()]
        assert events == [('reset', {'reason': 'history_gone'}), ('item', first | {'lost': str(LOST - 1)})], events


def fill_stream(recorded):
    for n in [8000] * ((RECORDED - recorded) // 8000) + [(RECORDED - recorded) % 8000]:
        assert call('record', {'n': n}).status == 0


def lost_start_of_agents():
    """so does an agent, and its answer still verifies"""
    with Door('site') as door:
        answer = door.call('read', {'surface': 'cards:events', 'after': 'cards:events' + coalition.aio.OLDEST, 'limit': 1})
    assert answer['result']['_meta']['coalition/lost'] == LOST, answer
    assert set(answer['result']['structuredContent']) == {'items', 'next', 'more'}  # released verifiers take no other key
    Path('answer.json').write_text(json.dumps(answer), encoding='utf-8')
    must('check', 'proof', 'answer.json', '--trust', 'cards.trust', '--expect', ask('trust', 'export', 'site', '-o', 'cards.trust')['fingerprint'])

    async def read():
        async with coalition.aio.Agent('site', timeout=PATIENCE) as agent:
            await agent.read('cards:events', after=coalition.aio.OLDEST, limit=1)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter('always')
        asyncio.run(read())
    assert any(f'the first {LOST} items' in str(warning.message) for warning in caught), caught


def javascript():
    """JavaScript sends the defaults under the same pins, and learns of a lost start"""
    modules = node_modules('web')
    built = subprocess.run([Path(ROOT, 'tools/client-wasm'), CLIENT_MODULE], capture_output=True, text=True, check=False)
    if built.returncode == 77:
        raise Missing(built.stdout + built.stderr)
    assert built.returncode == 0, built
    shutil.copytree(Path(ROOT, 'npm'), 'npm')
    shutil.copy(Path(CLIENT_MODULE, 'client.wasm'), 'npm')
    Path('node_modules').symlink_to(modules)
    fill_stream(0)
    Path('try.mjs').write_text(f'''import {{connect}} from './npm/node.js';
        const said = [], options = {{handshake: 'site', timeoutMs: {1000 * PATIENCE}}};
        const client = await connect({{...options, expect: '{handshake()['pin']}'}});
        for (const [name, args] of {json.dumps(CALLS)}) said.push((await client.call('cards', name, args)).value);
        for await (const event of client.watch('cards', 'events')) {{ said.push(`${{event.type}} ${{event.first}} ${{event.last}}`); break; }}
        const pinned = await connect({{...options, expect: '{pin_without_defaults()}'}});
        said.push(await pinned.call('cards', 'page', {{}}).catch((error) => error.message.includes('does not cover')));
        console.log(JSON.stringify(said));
        client.close();
        pinned.close();''', encoding='utf-8')
    said = json.loads(subprocess.check_output(['node', 'try.mjs'], timeout=4 * PATIENCE))
    assert said == [*(answer for *_, answer in CALLS), f'gap 1 {LOST}', True], said
    assert '"holder": string; "needs_approval"?: boolean' in (types := subprocess.check_output(['node', 'npm/write-types.js', 'site'], text=True))
    assert '"ceiling"?: ' in types, types


CASES = {'native': [command_line, computed_default, python, http_and_mcp, pins, against, lost_start, lost_start_of_agents],
         'module': [command_line, python, pins, backup], 'javascript': [javascript]}
with tempfile.TemporaryDirectory(prefix='defaults-') as top, contextlib.chdir(top), running:
    os.environ['XDG_STATE_HOME'] = top
    failed = play([start, *CASES[MODE]], go_on=False)
sys.exit(1 if failed else 0)
