"""`coalition fork`: three hosts run a coalition with a closed Python organism, and two are lost with their keys.

The cases build on each other.
"""
import hashlib
import json
import os
import pty
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from node_bed import toml_lines
from program import PROGRAM, run
from tap import PATIENCE, free_port, play, until

SCRIPT = 'pledges/pledges.py'
QUICK = '--timeout', '300ms'  # nobody listens where a lost host was
BERTHS = '--component', 'berths'


def must(*words):
    status, out, err = run(*words)
    assert status == 0, (words, out, err)
    return out.strip()


def facts(*words):
    return json.loads(must(*words, '--json'))


def fails(part, *words):
    status, out, err = run(*words)
    assert status != 0 and part in out + err, (words, status, out, err)


def pledge(site, name, amount, key='writer.key'):
    return 'call', site, 'pledges', 'add', json.dumps({'name': name, 'amount': amount}), '--key', key


def total(site, name):
    return must('get', site, '--component', 'pledges', name)


def contents(folder):
    return {str(p): p.is_file() and hashlib.sha256(p.read_bytes()).digest() for p in Path(folder).rglob('*')}


def address():
    return f'127.0.0.1:{free_port()}'


class World:
    def __init__(self):
        self.nodes, self.contacts, self.fork = {}, {}, None

    def init(self, name):
        os.mkdir(name)
        self.contacts[name] = must('host', 'init', address(), '--dir', name)
        return self.contacts[name]

    def configure(self, name, *words):
        must('host', 'configure', *words, '--dir', name, '--listen', self.contacts[name].split('@')[1], '--http', address())

    def start(self, name, *options):
        with open(f'{name}.log', 'a', encoding='utf-8') as log:
            self.nodes[name] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', name, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self, name):
        node = self.nodes.pop(name)
        node.kill()
        node.wait()

    def run_fork(self, source, name, *options):
        """Forks, starts the fork, and writes its handshake into NAME.site."""
        at = address()
        made = facts('fork', source, '-o', name, '--at', at, '--listen', at, *QUICK, *options)
        file = f'{name}/' + (made['coalitions'] or made['components'])[0]['file']
        self.start(name)
        must('handshake', file, '-o', f'{name}.site')
        for c in made['components']:
            must('committee', f'{name}.site', '--component', c['stable_id'], '--wait', '--timeout', PATIENCE)
        return made


def part(made, name):
    return next(c for c in made['components'] if c['continues']['name'] == name)


def write_files(w):
    committee = [w.init(name) for name in 'abc']
    north, writer = (must('key', 'new', f'{name}.key') for name in ('north', 'writer'))
    closed = [{'require': 'peers', 'peers': [*(c[:64] for c in committee), north, writer]}]
    members = {'committee': committee, 'trust': 'majority'}
    head = {'schema_version': 1, 'kind': 'organism', 'operator': north}
    maps = [{'kind': 'map', 'name': 'm', 'layout': 'str>str'}]
    Path('pledges.toml').write_text(toml_lines(**head, name='example.pledges', **members, acl=closed, content={'type': 'pledges', 'limit': 100}))
    Path('tides.toml').write_text(toml_lines(**head, name='example.tides', committee=[f'{writer}@{address()}'], surface=maps))
    modules = {m: {'instance': 'default', 'acl': closed, **members} for m in ('atlas', 'almanac', 'chronicle')}
    organisms = [{'role': role, 'stable_id': must('stable-id', f'example.{role}').split()[0], 'config': f'{role}.toml'}
                 for role in ('pledges', 'tides', 'berths')]
    Path('harbour.toml').write_text(toml_lines(schema_version=1, instance_name='example.harbour', operator=north, **modules, organism=organisms,
                                               ticket_issuer={'name': 'gate', 'acl': closed, 'committee': committee[:1]}))
    Path('berths.toml').write_text(toml_lines(**head, name='example.berths', committee=committee[:1], surface=maps))
    root = json.loads(subprocess.check_output([sys.executable, SCRIPT, 'freeze', 'harbour.toml', '--json']))['tickets_root']
    with open('berths.toml', 'a', encoding='utf-8') as f:
        f.write(toml_lines(acl=[{'require': 'issuer', 'root': root}]))
    Path('a/ticket_issuer.settings.toml').write_text(toml_lines(deny=[north], audiences=[organisms[2]['stable_id']]))


def refuses_while_a_majority_runs(w):
    """it refuses while the original has a majority, and for a component that the node does not run"""
    must('new', 'organism', 'pledges', '--lang', 'python')
    must('key', 'new', 'stranger.key')
    write_files(w)
    for name in 'abc':
        w.configure(name, 'harbour.toml', '--found', '--program', SCRIPT)
        w.start(name)
    must('handshake', 'harbour.toml', '-o', 'site', '--program', SCRIPT)
    for component in 'atlas', 'almanac', 'chronicle', 'pledges', 'berths':
        must('committee', 'site', '--component', component, '--wait', '--timeout', PATIENCE)
    until(lambda: run(*pledge('site', 'ann', 60)).status == 0, 'the first pledge')
    must('chronicle', 'append', 'site', 'advisory', 'before the loss', '--key', 'north.key')
    until(lambda: 'before the loss' in run('chronicle', 'list', 'site').out, 'a checkpoint')
    must('tickets', 'request', 'site', '--key', 'writer.key', '--aud', 'berths', '-o', 'old.ticket')
    must('put', 'site', *BERTHS, '7', 'Albatross', '--key', 'writer.key', '--ticket', 'old.ticket')
    fails('example.pledges still has a majority', 'fork', 'a', '-o', 'early', '--component', 'pledges')
    fails('this node is a member of atlas', 'fork', 'a', '-o', 'early', '--component', 'tides')
    fails('must stay unchanged', 'fork', 'a', '-o', 'a/state/early')
    assert not list(Path().glob('early*'))


def points_to_the_fork(w):
    """after two of three hosts are lost, status, doctor and --recover name the command"""
    must('committee', 'site', '--component', 'pledges', '--wait')
    must('backup', 'a', '-o', 'monday')
    must(*pledge('site', 'bob', 5))
    must('committee', 'site', '--component', 'pledges', '--wait')
    for name in 'bc':
        w.kill(name)
        shutil.rmtree(name)
    until(lambda: 'coalition fork' in run('status', 'site', *QUICK).err, 'status to miss the majority')
    fails('have the absent hosts started; only if', 'status', 'site', *QUICK)
    fails('coalition fork', 'doctor', 'site', *QUICK)
    fails('coalition fork', 'committee', 'site', '--component', 'atlas', '--recover', *QUICK)
    fails('example.berths still has a majority', 'fork', 'a', '-o', 'early', *QUICK)
    w.kill('a')


def asks_on_a_terminal(_):
    """on a terminal it asks first, and a no creates nothing"""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(PROGRAM, [PROGRAM, 'fork', 'a', '-o', 'asked', *QUICK])
    seen = b''
    while b'Continue?' not in seen:
        seen += os.read(terminal, 4096)
    os.write(terminal, b'n\n')
    assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == 1
    os.close(terminal)
    assert b'example.pledges, at entry' in seen and not list(Path().glob('asked*')), seen


def fork_within(size):
    def limit():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
    return subprocess.run([PROGRAM, 'fork', 'a', '-o', 'a2', '--component', 'berths', '--component', 'atlas', *QUICK],
                          capture_output=True, preexec_fn=limit, check=False)


def leaves_nothing_half_written(_):
    """a write that fails leaves nothing, whichever file it is"""
    for size in 16, 400, 4000:
        done = fork_within(size)
        assert done.returncode in (1, 2) and not list(Path().glob('a2*')), (size, done)
    Path('a2.forking').mkdir()
    Path('a2.forking/mine').touch()
    fails('is in the way', 'fork', 'a', '-o', 'a2', *QUICK)
    Path('a2.forking/mine').rename('a2.forking/.fork-lock')  # now it is what a crash leaves
    Path('a2.forking/node.key').touch()


def continues_the_survivor(w):
    """the fork has the survivor's state under new ids, stays closed, and leaves the source as it was"""
    before = contents('a')
    assert 'host stop a\n  coalition host start spare' in must('fork', 'a', '-o', 'spare', '--component', 'berths', *QUICK)
    w.fork = made = w.run_fork('a', 'a2')
    assert contents('a') == before and not Path('a2.forking').exists()
    assert made == json.loads(Path('a2/public/fork.json').read_text())
    assert len(made['components']) == 5 and made['coalitions'][0]['fingerprint'] != made['coalitions'][0]['continues']
    for c in made['components']:
        assert c['deployment'] != c['continues']['deployment'] and c['stable_id'] != c['continues']['stable_id']
    old = part(made, 'example.pledges')['continues']
    assert f'{old["deployment"]}, at entry {old["index"]}, state hash {old["state"]}' in Path('a2.site/handshake.json').read_text()
    assert (total('a2.site', 'ann'), total('a2.site', 'bob')) == ('60', '5')
    must(*pledge('a2.site', 'ann', 1))
    fails('the peer is not listed', *pledge('a2.site', 'eve', 1, 'stranger.key'))
    until(lambda: not Path('a2/state/found-once').exists(), 'the node to be ready')
    w.kill('a2')
    w.start('a2')
    assert total('a2.site', 'ann') == '61'


def does_not_pass_for_the_original(w):
    """an old client that knows the fork's host does not use it, and the old operator has no say in it"""
    Path('hinted.toml').write_text(toml_lines(peers=[w.fork['contact']]) + Path('harbour.toml').read_text())
    done = subprocess.run([sys.executable, SCRIPT, 'get', 'hinted.toml', '--component', 'pledges', 'ann', '--timeout', '1'], capture_output=True, check=False)
    assert done.returncode == 3, done
    fails('operator', 'committee', 'a2.site', '--component', 'atlas', '--add', w.init('d'), '--key', 'north.key')


def continues_the_modules(w):
    """the Atlas takes new cards, the Almanac counts on, the Chronicle is archived, and the issuer keeps its policy"""
    must('atlas', 'publish', 'a2.site', '--member', 'pledges', '--key', 'a2/operator.key', '--hint', 'https://fork.example')
    assert 'https://fork.example' in must('atlas', 'list', 'a2.site')
    first = facts('almanac', 'tail', 'a2.site', '--oldest', '-n', 1)['seq']
    assert first > 1 and part(w.fork, 'almanac')['notes'] == [f'It continues with tick {first}.']
    assert facts('chronicle', 'verify', 'site', '--from', 'a2/archive/original')['verdict'] == 'ok'
    assert 'before the loss' in must('chronicle', 'list', 'site', '--from', 'a2/archive/original')
    must('chronicle', 'append', 'a2.site', 'advisory', 'after the fork', '--key', 'a2/operator.key')
    fails('clause 0', 'put', 'a2.site', *BERTHS, '8', 'Tern', '--key', 'writer.key', '--ticket', 'old.ticket')
    for denied in 'stranger.key', 'north.key':
        assert run('tickets', 'request', 'a2.site', '--key', denied, '--aud', 'berths', '-o', 'new.ticket').status == 1
    must('tickets', 'request', 'a2.site', '--key', 'writer.key', '--aud', 'berths', '-o', 'new.ticket')
    must('put', 'a2.site', *BERTHS, '8', 'Tern', '--key', 'writer.key', '--ticket', 'new.ticket')
    assert must('get', 'a2.site', *BERTHS, '7') == 'Albatross'


def grows_again(w):
    """a second host joins the fork, receives its state, and can be forked in its turn"""
    at = address()
    joining = facts('host', 'join', 'a2.site', '--at', at, '--listen', at, '--http', address(), '--name', 'east', '--dir', 'f',
                    '--component', 'atlas', '--component', 'pledges', '--program', SCRIPT)
    w.start('f')
    until(lambda: run('host', 'agree', 'a2', joining['hash']).status == 0, 'the proposal')
    for component in 'atlas', 'pledges':
        until(lambda c=component: 'epoch 2' in run('committee', 'a2.site', '--component', c, '--wait').out, 'the second member')
    until(lambda: 'east=' in Path('f/hosts').read_text(), 'the host to note its seat')
    w.kill('a2')
    w.kill('f')
    assert w.run_fork('f', 'f2')['contact'].startswith('east=')
    assert total('f2.site', 'ann') == '61'
    w.kill('f2')


def forks_a_backup(w):
    """a backup without its key is forked where none of the node's files exist, and `host start` runs the fork"""
    os.mkdir('away')
    for name in 'a', 'harbour.toml', 'pledges.toml', 'tides.toml', 'berths.toml':
        os.rename(name, f'away/{name}')
    before = contents('monday')
    fails('--program', 'fork', 'monday', '-o', 'm2')
    said = must('fork', 'monday', '-o', 'm1', '--component', 'pledges', '--component', 'berths', '--program', SCRIPT, *QUICK)
    assert 'handshake m1/public/example.pledges.toml -o site\n' in said and 'm1/public/example.berths.toml -o site-' in said
    assert '"issuer", root' in (text := Path('m1/public/example.berths.toml').read_text()) and w.contacts['a'] in text
    made = w.run_fork('monday', 'm2', '--component', 'pledges', '--program', SCRIPT)
    assert contents('monday') == before and not Path('m2/backup').exists()
    assert made['coalitions'] == [] and 'since the backup' in made['may_be_missing']
    assert part(made, 'example.pledges')['deployment'] != part(w.fork, 'example.pledges')['deployment']
    assert must('get', 'm2.site', 'ann') == '60' and run('get', 'm2.site', 'bob').status == 1
    w.kill('m2')
    try:
        must('host', 'start', 'm2', '--no-systemd', '--wait')
        must('handshake', 'm2', '-o', 'm2.again')
        assert must('get', 'm2.again', 'ann') == '60'
    finally:
        must('host', 'stop', 'm2')


def forks_a_retired_log(w):
    """an encrypted node's retired log is forked, after a rotation that started empty; its ordered map keeps its order"""
    contact, north = w.init('e'), must('key', 'show', 'north.key')
    for file, peers in ('old.toml', []), ('new.toml', [must('key', 'show', 'writer.key')]):
        Path(file).write_text(toml_lines(schema_version=1, kind='organism', name='ships', operator=north, committee=[contact],
                                         acl=[{'require': 'peers', 'peers': [contact[:64], north, *peers]}],
                                         surface=[{'kind': 'ordered', 'name': 'm', 'layout': 'str>str'}]))
    w.configure('e', 'old.toml', '--found')
    must('key', 'new', 'e/disk.key')
    Path('e/node.toml').write_text('store_key = "disk.key"\n' + Path('e/node.toml').read_text())
    w.start('e')
    must('put', 'old.toml', '7', 'Albatross', '80', 'Skua', '10', 'Gull', '--key', 'north.key', '--timeout', PATIENCE)
    fails('it is not retired', 'fork', 'e', '-o', 'e2', '--retired')
    must('rotate', 'old.toml', 'new.toml', '--key', 'north.key', '-o', 'june', '--window', 0, '--empty', '--deliver', 'cp -r "$1" e/releases/')
    assert run('get', 'new.toml', '7').status == 1
    fails('still has a majority', 'fork', 'e', '-o', 'e2')
    made = w.run_fork('e', 'e2', '--retired', '--operator', north)
    assert made['components'][0]['continues']['retired'] and not Path('e2/operator.key').exists()
    must('put', 'e2.site', '8', 'Tern', '--key', 'north.key')
    assert must('get', 'e2.site', '7') == 'Albatross'
    assert not any(b'Albatross' in p.read_bytes() for p in Path('e2').rglob('*') if p.is_file())
    must('backup', 'e2', '-o', 'tuesday')
    w.kill('e2')
    again = w.run_fork('tuesday', 'e3', '--store-key', 'e2/store.key')
    assert again['components'][0]['name'].count('.fork-') == 1 and must('get', 'e3.site', '8') == 'Tern'
    assert [e['key'] for e in facts('get', 'e3.site', '--from', '10', '--reverse')['entries']] == ['80', '8', '7', '10']


def main():
    world = World()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ['HOME'] = folder
        try:
            return play([refuses_while_a_majority_runs, points_to_the_fork, asks_on_a_terminal, leaves_nothing_half_written,
                         continues_the_survivor, does_not_pass_for_the_original, continues_the_modules, grows_again,
                         forks_a_backup, forks_a_retired_log], world, go_on=False)
        finally:
            for name in list(world.nodes):
                world.kill(name)


sys.exit(1 if main() else 0)
