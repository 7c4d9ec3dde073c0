"""Opens the folders under stored/ in an archive, and compares them with what their release recorded. README.md describes the archives.

A test that imports this is called with PROGRAM CLOCK_SHIFT BUILD. Its cases run in the folder that has their name.
"""
import contextlib
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.error
import urllib.request
from pathlib import Path
from unittest.mock import patch

import tap
from clocks import clock_variables
from door_bed import plain_names, stop_gateways
from program import PROGRAM
from tap import PATIENCE

CLOCK_SHIFT, BUILD = map(os.path.abspath, sys.argv[2:4])
WAIT = '--timeout', PATIENCE
recorded, failures = {}, []  # of the running case


# --- comparing ----------------------------------------------------------------------------------------------

@contextlib.contextmanager
def holds(name):
    """A failure in here fails the case, which goes on to show what else is wrong."""
    try:
        yield
    except Exception:
        failures.append(name)
        for line in f'FAILS {name}\n{traceback.format_exc()}'.splitlines():
            tap.note(line[:1000])


def missing(old, new, path=''):
    """Where `new` lacks something of `old`. Objects may have more keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [m for k in old for m in (missing(old[k], new[k], f'{path}.{k}') if k in new else [f'{path}.{k} is gone'])]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [m for i, pair in enumerate(zip(old, new)) for m in missing(*pair, f'{path}[{i}]')]
    return [] if old == new else [f'{path} was {str(old)[:120]}, is {str(new)[:120]}']


def as_today(recorded):
    """A withheld task was `ready`, and `no_deadline` stood beside a time of a century."""
    if recorded.pop('no_deadline', False):
        recorded |= {key: None for key in ('minutes_left', 'hours_left') if key in recorded}
    if 'withheld' in recorded and recorded.get('state') == 'ready':
        recorded['state'] = 'withheld'
    return recorded


def same(name, read):
    with holds(name):
        wrong = missing(recorded[name], json.loads(json.dumps(read())))
        assert not wrong, f'{len(wrong)} differences: ' + '; '.join(wrong[:4])


def same_entries(name, *where, ordered=False):
    """The records have a map's or a set's entries in the order of their hashes."""
    def place(entry):
        return 0 if ordered else json.dumps(entry.get('key', entry.get('value')), sort_keys=True)
    recorded[name].sort(key=place)
    same(name, lambda: sorted(ask('get', *where, '--reaches', 1, *WAIT)['entries'], key=place))


def until(look, what, seconds=PATIENCE):
    """A command that fails is repeated too."""
    def attempt():
        try:
            return look()
        except AssertionError as e:
            raise tap.Unanswered from e
    return tap.until(attempt, what, seconds)


def facts():
    """Ids and answers that the release gave when the content was written."""
    return json.loads(Path('facts.json').read_text())


def pick(value, *keys):
    return [pick(v, *keys) for v in value] if isinstance(value, list) else {k: value[k] for k in keys}


def digest(value):
    return hashlib.sha256(value if isinstance(value, bytes) else value.encode()).hexdigest()[:16]


def noise(name, size):
    return hashlib.shake_128(name.encode()).digest(size)


# --- commands -----------------------------------------------------------------------------------------------

def call(*command, status=0, **options):
    p = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=2 * PATIENCE,
                       **{'input': '', **options})
    assert status is None or p.returncode == status, f'{" ".join(p.args)[-200:]}: status {p.returncode}: {(p.stderr or p.stdout)[-400:]}'
    return p.stdout if status is not None else p


def run(*args, **options):
    return call(PROGRAM, *args, **options)


def lines(*args, **options):
    return [o for o in map(json.loads, run(*args, '--json', **options).splitlines()) if list(o) != ['error']]


def ask(*args, **options):
    return lines(*args, **options)[-1]


def refused(*words, **options):
    """What a command prints that must exit with 1. A time-out has another status."""
    p = run(*words, status=None, **options)
    assert p.returncode == 1, (p.returncode, p.stdout, p.stderr)
    return p.stdout + p.stderr


@contextlib.contextmanager
def started(*command):
    """Gives a function that reads what the command has printed so far."""
    with tempfile.NamedTemporaryFile('w', dir='.', prefix='output-') as log:
        process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def said():
            text = Path(log.name).read_text()
            if process.poll() is not None:
                raise RuntimeError(f'{command[1]} ended with {process.returncode}: {text[-500:]}')
            return text
        try:
            yield said
        finally:
            process.terminate()
            try:
                process.wait(PATIENCE)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


@contextlib.contextmanager
def together(*managers):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(manager) for manager in managers]


def events(text):
    return [json.loads(line) for line in text.splitlines(True) if line.startswith('{') and not line.startswith('{"error":') and line.endswith('}\n')]


@contextlib.contextmanager
def up(program, *args):
    """`up`, once it is ready. Gives the members' URLs. On a busy machine `up` may give up with status 3, and is started again."""
    def ready():
        seen = events(said())
        if ended := [e for e in seen if e['event'] == 'ended']:
            raise RuntimeError(f'{ended[0]["member"]} ended: {ended[0]["reason"]}')
        return any(e['event'] == 'ready' for e in seen)
    for tries_left in 2, 1, 0:
        with started(*program, 'up', *args, '--http', '--json') as said:
            try:
                until(ready, '`up` to be ready')
            except RuntimeError as e:
                if tries_left and 'ended with 3' in str(e):
                    continue
                raise
            yield [e['http'] for e in events(said()) if e['event'] == 'started']
            ready()
            return


def fetch(url, body=None):
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {'Content-Type': 'application/json'})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


# --- stored directories -------------------------------------------------------------------------------------

def replayed(folder):
    """The hashes of each surface, which cover its whole history, by member and component."""
    out = {}
    for r in ask('replay', folder)['replays']:
        name = f'{Path(r["member"]).name} {r["component"]}'
        out[name + ' again' * (name in out)] = {'last': r['last'], 'surfaces': {s['name']: s for s in r['surfaces']}}
    assert out
    return out


def surfaces_of(said):
    out = {}
    for r in said['replays']:
        out.setdefault(f'{Path(r["member"]).name} {r["component"]}', []).append({s['name']: s for s in r['surfaces']})
    return {name: sorted(logs, key=lambda log: min(log.items())[1]['commit']) for name, logs in out.items()}


def own_replay(script, folder):
    said = json.loads(call(sys.executable, script, 'replay', folder, '--snapshots', '--json').splitlines()[-1])
    assert said['ok'], said
    return surfaces_of(said)


def stored_proof(file, trust, *more):
    return ask('check', 'proof', file, '--trust', trust, *more)


def no_repair(logs):
    harm = re.findall(r'(?im)^.*(?:damage|refill|lost (?:its )?disk|set aside).*', logs)
    assert not harm, harm[:2]


def own_logs(name, logs):
    with holds(f'{name}: each member goes on from its own log and snapshot'):
        no_repair(logs)


def unharmed(folder, urls):
    """No member has put its log aside, or was refilled by the others."""
    def components():
        nodes = [json.loads(fetch(url + '/status')[1]) for url in urls]
        assert not [n['damaged'] for n in nodes if n['damaged']], nodes
        running = [c for n in nodes for c in n['components'] if not c['retired']]
        assert all(c['state'] in ('following', 'leading') and c['has_log'] for c in running), [(c['state'], c['why']) for c in running]
        return running
    with holds(f'{folder}: each member goes on from its own log and snapshot'):
        until(components, 'all members')
        no_repair(''.join(log.read_text() for log in Path(folder).glob('*/log')))


def file_of(folder, component):
    return next(f for f in (f'{folder}/{component}.toml', f'{folder}/local.toml', f'{folder}/coalition.toml') if os.path.exists(f))


def read_surfaces(folder, changing=()):
    """Reads each surface that had a commit. `changing` ones go on by themselves, so only `replay` judges them."""
    newest = {}
    for name, log in recorded[f'{folder}: replay'].items():
        for s in log['surfaces'].values():
            place = name.split()[1], s['kind'], s['name']
            newest[place] = max(newest.get(place, 0), s['index'])
    for (component, kind, name), index in sorted(newest.items()):
        if index == 0 or name in changing:
            continue
        where, title = (file_of(folder, component), '-c', component), f'{folder}: {component} {name}'
        if kind == 'stream':
            same(title, lambda: lines('get', *where, '--stream', name, '--oldest', '-n', index, *WAIT))
        else:
            same_entries(title, *where, '--collection', name, ordered=kind in ('vec', 'queue'))


@contextlib.contextmanager
def opened(folder, *args, changing=(), first=lambda: None):
    same(f'{folder}: replay', lambda: replayed(folder))
    with up([PROGRAM], *args, '--dir', folder) as urls:
        first()
        read_surfaces(folder, changing)
        yield
        unharmed(folder, urls)
    with holds(f'{folder}: old and new entries replay together'):
        assert ask('replay', folder)['ok']


def ids():
    """the release's example files have the same ids"""
    with contextlib.chdir('../interface'):
        for path, old in json.loads(Path('recorded.json').read_text())['the example files have the same ids'].items():
            same_id(path, old)


def same_id(path, old):
    with holds(path):
        wrong = missing(old, ask('organism' if re.search(r'(?m)^kind *= "organism"', Path(path).read_text()) else 'freeze', path))
        assert not wrong, wrong[:4]


# --- dates --------------------------------------------------------------------------------------------------

def dated(seconds):
    """The programs that are started in here find that time on the wall clock. Claims, holds and mail end by themselves."""
    return patch.dict(os.environ, clock_variables(f'clock-{seconds}', seconds - time.time(), library=CLOCK_SHIFT))


def at_dates(f, *judges):
    """Each judge gets a copy of its own, and a date: so many seconds after the copy was stopped."""
    for name, seconds, judge in judges:
        call('cp', '-a', '--no-preserve=links', '.', copy := f'{os.getcwd()}-{name}')
        with holds(f'{name}: it runs to its end'), contextlib.chdir(copy), dated(f['stopped'] + seconds):
            judge(f)


# --- hosts and their proposals ------------------------------------------------------------------------------

@contextlib.contextmanager
def nodes(*folders, ready=None):
    with together(*(started(PROGRAM, 'host', 'start', '--unsupervised', f'{folder}/node.toml') for folder in folders)) as logs:
        for file in folders[:1] if ready is None else ready:
            until(lambda: [said() for said in logs] and run('committee', file, '--wait', '--timeout', 10), 'the committees', 2 * PATIENCE)
        yield lambda: ''.join(said() for said in logs)


def proposals(node):
    return {p['hash']: p for p in ask('host', 'agree', node, '--list')['proposals']}


def agree(node, proposal, *more):
    return until(lambda: lines('host', 'agree', node, proposal, *more, *WAIT), f'{node} to know the proposal')


def hosts_of(node):
    return {c['component']: sorted([m['host_name'], m['peer'], m['place']] for m in c['members']) for c in lines('committee', node, '--wait', *WAIT)}


def ordering(node):
    return {c['component']: [c['ordering'], c['trust']] for c in lines('committee', node, '--wait', *WAIT)}


def orderings(file):
    """As each host says."""
    return {c['ordering'] for node in ask('status', file, *WAIT)['nodes'] for c in node['components']}


# --- the organisms that several archives have ---------------------------------------------------------------

def pledge(file, name, amount, key, **options):
    return run('call', file, 'pledges', 'add', json.dumps({'name': name, 'amount': amount}), '--key', key, *WAIT, **options)


def total(file, name):
    return int(run('get', file, name, '--component', 'pledges', '--map', 'totals', *WAIT))


def berths(file, *selection):
    return run('get', file, '--component', 'berths', *selection or ('--prefix', ''), *WAIT).split()


def ledger(command, status=0, **arguments):
    words = 'call', 'site', 'ledger', command, json.dumps(arguments), '--key', 'operator.key', *WAIT
    return refused(*words) if status else ask(*words)['answer']


def vote(source, target, digits='22'):
    root = '0x' + digits * 32
    return {'type': 'ATTESTATION', 'attestation': {'slot': str(32 * target), 'index': '0', 'beacon_block_root': root,
                                                   'source': {'epoch': str(source), 'root': root}, 'target': {'epoch': str(target), 'root': root}}}


def block(slot, proposer=0):
    header = {'slot': str(slot), 'proposer_index': str(proposer), **dict.fromkeys(('parent_root', 'state_root', 'body_root'), '0x' + '33' * 32)}
    return {'type': 'BLOCK_V2', 'beacon_block': {'version': 'FULU', 'block_header': header}}


# --- societies ----------------------------------------------------------------------------------------------

class Client:
    """An MCP client on stdio, with the entry that `agent join` printed."""

    def __init__(self, home, *more, timeout=20):
        self.home, self.number = home, 0
        self.process = subprocess.Popen(list(map(str, (PROGRAM, 'mcp', '--home', home, *more, '--timeout', timeout))), stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        self.rpc('initialize', protocolVersion='2025-06-18', capabilities={}, clientInfo={'name': 'check', 'version': '1'})
        print(json.dumps({'jsonrpc': '2.0', 'method': 'notifications/initialized'}), file=self.process.stdin, flush=True)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        run('agent', 'stop', self.home, status=None)

    def rpc(self, method, **params):
        self.number += 1
        print(json.dumps({'jsonrpc': '2.0', 'id': self.number, 'method': method, 'params': params}), file=self.process.stdin, flush=True)
        answer = next((m for m in map(json.loads, self.process.stdout) if 'method' not in m), {'error': 'the server ended'})
        assert 'result' in answer, (self.home, params.get('name', method), answer['error'])
        return answer['result']

    def result(self, tool, **arguments):
        """Repeats the call while the hosts elect a leader."""
        if tool not in ('overview', 'read', 'verify', 'tasks', 'wait'):
            arguments.setdefault('once', os.urandom(8).hex())

        def attempt():
            result = self.rpc('tools/call', name='coalition_' + tool, arguments=arguments)
            if code(result['structuredContent']) in ('starting', 'unreachable', 'unknown'):
                raise tap.Unanswered(result['structuredContent'])
            return result
        return tap.until(attempt, f'an answer to {tool}')

    def tries(self, tool, **arguments):
        return plain_names(self.result(tool, **arguments)['structuredContent'])

    def __call__(self, tool, **arguments):
        answer = self.tries(tool, **arguments)
        assert 'error' not in answer, (self.home, tool, answer)
        return answer

    def pages(self, tool, **arguments):
        page = self(tool, **arguments)
        return page['items'] + (self.pages(tool, **{**arguments, 'after': page['next']}) if page['more'] else [])

    def entries(self, surface):
        return {i['untrusted']['key']: i['untrusted']['value'] for i in self.pages('read', surface=surface, limit=50)}

    def news(self, count):
        """At least so many items of `wait`, and those that follow at once."""
        items, end = [], time.monotonic() + PATIENCE
        while (more := self('wait', wait_s=1)['items']) or len(items) < count and time.monotonic() < end:
            items += more
        return items

    def task(self, task):
        """One task, with its whole text and history, however they are divided into pages."""
        pages = [self('tasks', task=task)]
        while pages[-1].get('more'):
            pages.append(self('tasks', task=task, after=pages[-1]['next']))
        whole = {k: v for k, v in pages[0].items() if k not in ('more', 'history')}
        for key in 'text', 'result':
            if text := ''.join(page.get('untrusted', {}).get(key, '') for page in pages):
                whole['untrusted'] = {**whole['untrusted'], key: text if len(text) < 999 else digest(text)}
        history = [entry for page in pages for entry in page.get('history', ()) if len(str(entry)) < 999 and not {'cut', 'continued'} & set(entry)]
        return {**whole, 'history': sorted(history, key=lambda e: (e.get('at', ''), e['cause'], str(e.get('untrusted'))))}


def code(answer):
    return answer.get('error', {}).get('code')


@contextlib.contextmanager
def hosting(*hosts, whole=True):
    with together(*(started(PROGRAM, 'host', 'start', '--unsupervised', host) for host in hosts)) as logs:
        if whole:
            until(lambda: [said() for said in logs] and run('committee', f'{hosts[0]}/coalition.toml', '--wait', '--timeout', 10), 'the hosts')
        yield lambda: ''.join(said() for said in logs)


def members(folder):
    said = ask('society', 'members', folder)
    return {**said, 'members': {f'{m["role"]} {m["name"]}': m for m in said['members']}}


def exported(home):
    return {row['id']: row for row in map(json.loads, run('agent', 'export', home, *WAIT).splitlines())}


def is_out(home):
    p = run('agent', 'do', home, 'read', 'memory:notes', *WAIT, status=None)
    run('agent', 'stop', home, status=None)
    return p.returncode == 1 and 'tabs' not in p.stdout


def reads(home):
    with Client(home) as agent:
        return until(lambda: agent.entries('memory:notes'), 'the notes')['style/indent'] == 'tabs'


def join(invitation, home, **options):
    return run('agent', 'join', '--no-offline', '--no-keep-tasks', invitation, '--yes', '-o', home, *WAIT, **options)


# --- running the cases --------------------------------------------------------------------------------------

def in_folder(top, case):
    def run_case():
        folder = Path(top, 'stored', case.__name__.strip('_').replace('_', '-'))
        folder.mkdir(exist_ok=True)
        file = folder / 'recorded.json'
        recorded.clear()
        recorded.update(json.loads(file.read_text(), object_hook=as_today) if file.exists() else {})
        failures.clear()
        with contextlib.chdir(folder), patch.dict(os.environ, HOME=tempfile.mkdtemp(dir=top)):
            try:
                case()
            finally:
                stop_gateways(top)
        assert not failures, failures

    run_case.__name__, run_case.__doc__ = case.__name__, f'{case.__name__.strip("_")}: {case.__doc__}'
    return run_case


def main(archive, *cases):
    for name in 'COALITION_AGENT', 'COALITION_WORKER', 'COALITION_INVITATION', 'XDG_STATE_HOME', 'XDG_CONFIG_HOME', 'XDG_CACHE_HOME', 'MAKEFLAGS':
        os.environ.pop(name, None)
    with tempfile.TemporaryDirectory(prefix='released-') as top:
        os.environ.update(PATH=f'{os.path.dirname(PROGRAM)}:{os.environ["PATH"]}', GIT_CEILING_DIRECTORIES=top,
                          PKG_CONFIG_PATH=f'{BUILD}/meson-uninstalled:{os.environ.get("PKG_CONFIG_PATH", "")}',
                          PYTHONDONTWRITEBYTECODE='', PYTHONPYCACHEPREFIX=f'{top}/bytecode')  # many short Python processes
        call('tar', '--no-same-owner', '-xpzf', Path(__file__).with_name(f'{archive}.tar.gz'), '-C', top)
        failed = tap.play([in_folder(top, case) for case in cases])
    sys.exit(failed > 0)
