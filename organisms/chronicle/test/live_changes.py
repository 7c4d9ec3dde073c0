"""The change channel: `advise`, the Atom feed and `watch`, beside a running coalition.

  live_changes.py PROGRAM

The cases run in order; TEST_LONG=1 adds `gap`. Speaks TAP.
"""
import contextlib
import datetime
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request
import uuid
from pathlib import Path
from xml.etree import ElementTree

import coalition
from frame import PATIENCE, PROGRAM, facts, refused, run, until, write
from program import results
from live_bed import gated_file, signers
from coalition.chronicle import Chronicle
from service_bed import Running
from tap import Missing, play

WAIT = ('--timeout', int(PATIENCE))
ATOM = {'': 'http://www.w3.org/2005/Atom'}
LATTICE, OTHER = '11' * 32, '22' * 32
ALONE = f'committee = ["{OTHER}@127.0.0.1:1"]'  # `up` runs one member of its own instead
MARKUP = '<b>&amp;</b> ]]> \x1b[2J\uffff' + 'é' * 60 + '\n  to do: nothing'


def printed(*args):
    status, out, err = run(*args)
    assert status == 0, (args, err)
    return out


def append(up, kind, key=None, /, **payload):
    return facts('chronicle', 'append', up.dir, kind, json.dumps(payload), '--key', key or up.key, *WAIT)['seq']


@contextlib.contextmanager
def watching(*args):
    with open('events', 'wb') as out, subprocess.Popen([PROGRAM, 'watch', '--json', *map(str, args)], stdout=out) as p:
        try:
            yield
        finally:
            p.send_signal(signal.SIGINT)
    assert p.returncode == 0


def events():
    return [json.loads(line) for line in Path('events').read_text().split('\n')[:-1]]


def told(**wanted):
    """Waits for the running `watch` to print such an event."""
    return until(lambda: next((e for e in events() if wanted.items() <= e.items()), None), f'{wanted}')


def once(file, *options):
    status, out, _ = run('watch', file, '--once', '--json', *WAIT, *options)
    return status, {(e['event'], e['component']): e for e in results(out)}


def feed(file):
    return ElementTree.fromstring(printed('chronicle', 'feed', file, *WAIT))


def quiet(up):
    """at first there is nothing to do, and the only news is the publication"""
    assert told(event='published', seq=1)['action'] is None
    assert told(event='checked')['text'].startswith('3 of 3')
    status, seen = once(up.dir)
    assert (status, list(seen)) == (0, [('published', 'coalition'), ('checked', 'a&b')]), seen
    assert feed(up.dir).findtext('title', None, ATOM) == 'Changes of a&b'
    assert 'publish.change_channel' not in facts('handshake', up.dir)['missing']
    refused(2, 'for a whole collection leave out the key', 'watch', up.dir, 'notes')
    refused(2, "`coalition get run 'a key' --watch`", 'watch', 'run', 'a key')


def advisories(up):
    """an operator's words arrive as text; a stranger's do not arrive"""
    facts('key', 'new', 'stranger.key')
    refused(1, 'would ignore', 'advise', up.dir, 'Move', '--key', 'stranger.key')
    for why, *words in ('empty', ''), ('limit', 'x' * 9000), ('notes', 'x', '--about', 'nobody'), ('UTF-8', '\udce9'):
        refused(2, why, 'advise', up.dir, *words, '--key', up.key)
    forged = append(up, 'coalition-retired', 'stranger.key', next_instance='mine')
    seq = facts('advise', up.dir, MARKUP, '--about', 'notes', '--key', up.key, *WAIT)['seq']
    assert told(seq=seq, component='notes', action=None)['text'].startswith('<b>&amp;</b> ]]>  [2J')
    assert forged not in [e['seq'] for e in events()]
    text = printed('watch', up.dir, '--once', *WAIT)
    assert 'to do: nothing' in text and '\n  to do' not in text and '\x1b' not in text
    entry, _ = feed(up.dir).findall('entry', ATOM)
    assert entry.findtext('content', None, ATOM).startswith('<b>&amp;</b> ]]>')
    assert entry.findtext('title', None, ATOM).endswith('é...')


def members_speak(up):
    """a member's operator speaks for that member alone"""
    peer = facts('key', 'new', 'member.key')['peer']
    text, n = re.subn(r'(\[\[lattice\]\][^\[]*operator *= *")\w+', rf'\g<1>{peer}', Path(up.file).read_text())
    assert n == 1
    file = write(up.dir, 'two.toml', text)
    refused(1, 'would ignore', 'advise', file, 'x', '--about', 'notes', '--key', 'member.key')
    facts('advise', file, 'Ours', '--about', 'chain', '--key', 'member.key', *WAIT)
    append(up, 'advisory', 'member.key', text='Posing', component=dict(kind=3, role='coalition', stable_id=LATTICE))
    assert [e.text for e in feed(file).findall('entry/title', ATOM)][:2] == ['chain: Posing', 'chain: Ours']


def entries(up):
    """an entry calls for action only if the file does not reflect it"""
    ids = facts('freeze', up.file)
    for acts, kind, payload in (
            (False, 'published', dict(coalition=ids['coalition_id'], notes=OTHER)),
            (True, 'published', dict(coalition=OTHER, previous=ids['coalition_id'], notes=OTHER)),
            (False, 'member-added', dict(stable_id=LATTICE, kind=0, role='lattice')),
            (True, 'member-added', dict(stable_id=OTHER, kind=1, role='new')),
            (True, 'member-removed', dict(stable_id=LATTICE, kind=0, role='lattice')),
            (False, 'member-rotated', dict(stable_id=LATTICE, new=OTHER)),
            (False, 'module-shipped', dict(kind=0, new=ids['modules']['atlas']['module_id'])),
            (True, 'module-upgraded', dict(kind=0, new=OTHER)),
            (False, 'module-upgraded', dict(kind=200, new=OTHER)),
            (True, 'ticket-issuer-rotated', dict(new=OTHER)),
            (True, 'coalition-retired', dict(next_instance='a&b-v2'))):
        seq = append(up, kind, **payload)
        assert bool(told(seq=seq, event=kind)['action']) == acts, (kind, payload)
    assert once(up.dir)[0] == 1 and once(up.dir, '--after', seq)[0] == 0


def atom(up):
    """the committee, an archive and a member's port give one feed, with what RFC 4287 requires"""
    text = printed('chronicle', 'feed', up.dir, *WAIT)
    facts('chronicle', 'archive', up.dir, 'kept', *WAIT)
    printed('chronicle', 'feed', up.dir, '--from', 'kept', '-o', 'changes.atom')
    port = re.search(r'HTTP on port (\d+)', dict(up.logs())['chronicle-1'])[1]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f'http://127.0.0.1:{port}/chronicle/feed.atom', timeout=PATIENCE) as answer:
        assert answer.headers['Content-Type'] == 'application/atom+xml'
        assert answer.read().decode() == text == Path('changes.atom').read_text()
    root = ElementTree.fromstring(text)
    parts = [root, *root.findall('entry', ATOM)]
    assert all(len(p.findall(tag, ATOM)) == 1 for p in parts for tag in ('id', 'title', 'updated'))
    assert len({uuid.UUID(p.findtext('id', None, ATOM)) for p in parts}) == len(parts) == 14
    last = json.loads(printed('chronicle', 'list', up.dir, '--from', 'kept', '--json').splitlines()[-1])
    updated = datetime.datetime.strptime(root.findtext('updated', None, ATOM), '%Y-%m-%dT%H:%M:%S%z')
    assert updated.timestamp() == last['unix_ms'] // 1000


def stock_reader(_):
    """feedparser reads the feed without complaint, and takes an advisory for plain text"""
    if not os.path.isdir('/usr/lib/python3/dist-packages/feedparser'):
        raise Missing('needs python3-feedparser')
    script = 'import feedparser, json; print(json.dumps(feedparser.parse("changes.atom"), default=str))'
    parsed = json.loads(subprocess.check_output(['/usr/bin/python3', '-c', script]))
    assert (parsed['bozo'], parsed['version'], parsed['feed']['title']) == (False, 'atom10', 'Changes of a&b'), parsed
    assert len(parsed['entries']) == 13 and all(e['id'] and e['updated_parsed'] for e in parsed['entries'])
    content = parsed['entries'][-2]['content'][0]
    assert content['type'] == 'text/plain' and content['value'].startswith('<b>&amp;</b> ]]>'), content


def unwatched(up):
    """a member of which the file says too little is named, with what is missing"""
    text = Path(up.file).read_text()
    no_config = re.sub(r'(?m)^config *=.*\n', '', text)
    assert '3 of 3' in once(write(up.dir, 'less.toml', no_config))[1]['checked', 'a&b']['text']
    no_operator = re.sub(r'(\[\[organism\]\][^\[]*)operator *=.*', r'\1', no_config)
    seen = once(write(up.dir, 'less.toml', no_operator))[1]
    assert 'nothing to bind' in seen['unwatched', 'notes']['text'] and '2 of 3' in seen['checked', 'a&b']['text']


def cards(up):
    """a member's card announces its retirement and a new ticket root"""
    facts('atlas', 'publish', up.dir, '--member', LATTICE, '--status', 'Retiring', '--successor', OTHER,
          '--issuer', OTHER, '--key', up.key, *WAIT)
    assert OTHER in told(event='card', component='chain')['action']
    assert OTHER in told(event='ticket-root', component='chain')['text']


def outdated(up):
    """a file with older content follows the Deployment, unless it pins that content"""
    old = shutil.copytree(up.dir, 'old', ignore=shutil.ignore_patterns('*-1'))
    notes, local = Path(old, 'notes.toml'), Path(old, 'local.toml')
    notes.write_text(re.sub(r'(?m)^acl *=.*', f'acl = [{{ require = "peers", peers = ["{OTHER}"] }}]', notes.read_text()))
    assert 'began empty' in once(old)[1]['moved', 'notes']['action']
    pin = facts('organism', notes)['content_hash']
    local.write_text(local.read_text().replace('[[organism]]', f'[[organism]]\ncontent_hash = "{pin}"'))
    seen = until(lambda: ('failed', 'notes') in (s := once(old, '--timeout', 2)[1]) and s, 'the pin to fail')
    assert pin in seen['failed', 'notes']['text']
    assert 'changes.atom' in seen['unreachable', 'atlas']['text']  # the pin made another coalition


def retirement(up):
    """a marker is reported, also to who comes later; nothing was told twice"""
    facts('retire', up.file, 'notes', '--reason', 'retired', '--key', up.key, *WAIT)
    assert told(event='retired', component='notes')['action']
    assert ('retired', 'notes') in once(up.dir)[1]
    lines = [(e['event'], e['component'], e['seq']) for e in events()]
    assert len(set(lines)) == len(lines), lines


def gap(up):
    """behind 16 MiB of entries, a latecomer is told that it lacks the oldest, and the feed has them"""
    with coalition.Agent() as agent, Chronicle(agent, up.file) as log:
        for _ in range(2100):
            log.append('other:filler', b'x' * 8192)
    assert ('gap', 'chronicle') in once(up.dir)[1]
    assert feed(up.dir).findall('entry/content', ATOM)[-2].text.startswith('<b>')


def gated(_):
    """a refusal, a short ticket, a new roster and an outage are reported"""
    folder = tempfile.mkdtemp(dir=os.getcwd())
    os.chdir(folder)
    with contextlib.ExitStack() as stack:
        with Running(folder, gated_file(folder)) as up:
            assert 'clause' in once(up.dir)[1]['refused', 'atlas']['text']
            facts('tickets', 'issue', up.file, *signers(up), '--scope', 'read write', '--sub', facts('key', 'new', 'key')['peer'],
                  '--aud', 'atlas', '--days', 1, '-o', 'ticket')
            stack.enter_context(watching(up.dir, '--key', 'key', '--ticket', 'ticket', '--timeout', '1ms'))
            assert told(event='ticket')['action']
            until(lambda: any(e['event'] == 'reachable' or '1 of 1' in e['text'] for e in events()), 'a bond')
            facts('committee', up.file, '--component', 'atlas', '--remove', up.members['atlas-3']['peer'],
                  '--key', up.key, *WAIT)
            told(event='roster')
        until(lambda: events()[-1]['event'] == 'unreachable', 'the outage')
        with Running(folder, gated_file(folder)):
            until(lambda: events()[-1]['event'] == 'reachable', 'its end')


def main(folder):
    os.chdir(folder)
    notes = write(folder, 'notes.toml', f'schema_version = 1\nkind = "organism"\nname = "notes"\nacl = []\n{ALONE}\n'
                                        '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    file = write(folder, 'coalition.toml', f'''schema_version = 1
instance_name = "a&b"
lattice = [{{ name = "chain", stable_id = "{LATTICE}", operator = "{OTHER}", ticket_root = "{LATTICE}" }}]
organism = [{{ role = "notes", stable_id = "{facts('organism', notes)['stable_id']}" }}]
atlas = {{ instance = "default", acl = [], {ALONE} }}
chronicle = {{ instance = "default", acl = [], {ALONE} }}
publish.change_channel = "https://a.example/changes.atom"
''')
    with Running(folder, file, '--with', notes, '--http') as up, watching(up.dir, *WAIT):
        return play([quiet, advisories, members_speak, entries, atom, stock_reader, unwatched, cards, outdated,
                     retirement, *([gap] if os.environ.get('TEST_LONG') else []), gated], up)


with tempfile.TemporaryDirectory() as place:
    sys.exit(main(place))
