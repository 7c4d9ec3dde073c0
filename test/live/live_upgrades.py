#!/usr/bin/env python3
"""Four owners upgrade a WebAssembly organism with `upgrade` and `host agree`.

  live_upgrades.py PROGRAM

Speaks TAP. The cases build on each other. Signals only the nodes that it started.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from http.client import HTTPConnection
from pathlib import Path

sys.dont_write_bytecode = True
from build_bed import build, run_build, use_engine, use_zig
from program import PROGRAM, Up, run
from tap import PATIENCE, free_port, note, play, until

HOSTS = 'north', 'south', 'east', 'west'
WAIT = '--timeout', PATIENCE
TRUST = 'trust = "majority"'
ADA = '{"name": "ada"}'
SOURCE = r'''
#include <coalition/main.h>
#include <coalition/organism.h>

#define CONTENT(F, S) F(S, mk_u64, KEY)
#define VISIT(F, S) F(S, mk_text, name)
COA_STRUCT(content, "Content", CONTENT)
COA_STRUCT(visit, "Visit", VISIT)

static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, MAP, &mk_text_type, &mk_u64_type},
    {MK_SURFACE_STREAM, "upgrades", NULL, &mk_u64_type, .since = 1},
};

static int visit(struct coa_context *c, const void *input)
{
    uint64_t n = 0;

    for (volatile int spins = SPINS; spins;)
        continue;
    coa_get(c, 0, input, &n);
    n++;
    coa_set(c, 0, input, &n);
    return coa_answer(c, &(uint64_t){REVISION});
}

static int upgrade(struct coa_context *c, const void *input)
{
    if (FAILS && c->revision == REVISION)
        return coa_fail(c, "the visits do not add up");
    coa_append(c, 1, &(uint64_t){c->revision});
    return 0;
}

static const struct coa_handler commands[] = {
    {"Visit", &visit_type, &mk_u64_type, visit},
    {"Return", &visit_type, &mk_u64_type, visit, .since = 1},
};
static const struct coa_organism visits = {
    .type = TYPE, .about = ABOUT, .revision = REVISION, .upgrade = upgrade,
    .content = {&content_type, &(const struct content){1}},
    .specs = surfaces, .n_specs = REVISION > 0 ? 2 : 1, .commands = commands, .n_commands = REVISION > 0 ? 2 : 1,
};

int main(int argc, char **argv)
{
    static const struct coa_service *services[2];

    return coa_organism_define(&services[0], &visits, NULL) != 0 ? 2 : coa_main(argc, argv, services, NULL);
}
'''
nodes, hashes, http_ports = {}, {}, {}


def must(*words):
    done = run(*words)
    assert done.status == 0, (words, done)
    return done.out.strip()


def ask(*words):
    return json.loads(must(*words, '--json'))


def refused(why, *words, status=1):
    done = run(*words)
    assert done.status == status and why in done.err, (words, done)


def module(name, revision, settings='', **changes):
    """Builds NAME.wasm, and returns that path."""
    macros = {'REVISION': revision, 'FAILS': 0, 'SPINS': 0, 'KEY': 'step', 'MAP': '"visits"', 'TYPE': '"visits"',
              'ABOUT': '"Counts visits."', **changes}
    project = Path('projects', name)
    project.mkdir(parents=True)
    (project / 'visits.c').write_text(''.join(f'#define {k} {v}\n' for k, v in macros.items()) + SOURCE, encoding='utf-8')
    (project / 'coalition-build.toml').write_text(settings)
    hashes[name] = build(project, '-o', f'{name}.wasm')['hash']
    return f'{name}.wasm'


def start(host, *options):
    """Each host has a cache of its own, as on its own machine."""
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        nodes[host] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', host, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       env={**os.environ, 'COALITION_CODE_CACHE': os.path.abspath(f'{host}.cache')})
    until(lambda: run('host', 'agree', host, '--list').status == 0, f'{host} to answer')


def kill(*hosts):
    for host in hosts:
        nodes[host].kill()
        nodes.pop(host).wait()


def compiled(host):
    return {f.name: f.stat().st_ino for f in Path(f'{host}.cache').iterdir()}


def allowed(host):
    by_hash = {h: name for name, h in hashes.items()}
    return [by_hash[h] for h in next(Path(host, 'code').glob('*.allowed')).read_text().splitlines() if h[0] != '#']


def stores(host, name):
    return any(Path(host, 'code').glob(f'*{hashes[name]}.*'))


def proposal(host, wanted):
    return ask('host', 'agree', host, wanted, '--list')['proposals'][0]


def says(host, wanted, text):
    until(lambda: text in proposal(host, wanted)['note'], f'{host} to say: {text}')


def visit():
    """Returns the revision of the module that ran."""
    return int(must('call', 'site', 'Visit', ADA, *WAIT))


def healthy():
    must('committee', 'visits.toml', '--wait', *WAIT)


def missed(host):
    return until(lambda: [m for m in ask('host', 'agree', host, '--list')['missed'] if m['ready']], f'{host} to name a module')[0]


def get_http(host, path):
    connection = HTTPConnection('127.0.0.1', http_ports[host], timeout=PATIENCE)
    connection.request('GET', path, headers={'Authorization': f'Bearer {ask("page", host)["token"]}'})
    return connection.getresponse().read().decode()


def mirrored():
    """The number of commits of each map and stream that the read replica serves."""
    return {s['name']: s['index'] for s in ask('status', '--node', 'mirror')['nodes'][0]['replicas'][0]['surfaces']}


def upgrade_by_three(name):
    wanted = ask('upgrade', 'north', f'{name}.wasm')['hash']
    must('host', 'agree', 'south', wanted)
    must('host', 'agree', 'east', wanted, *WAIT)
    for host in 'north', 'south', 'east':
        says(host, wanted, 'is in force')


def founding():
    """four owners run a module and a native map, with majority trust"""
    use_engine()
    use_zig()
    module('r0', 0)
    contacts, operator = [], must('key', 'new', 'operator.key')
    for host in HOSTS:
        os.mkdir(host)
        address, http_ports[host] = f'127.0.0.1:{free_port()}', free_port()
        contacts.append(f'{host}={must("key", "new", f"{host}/node.key")}@{address}')
        Path(host, 'node.toml').write_text(f'key = "node.key"\nlisten = "{address}"\ndir = "state"\nhttp = {http_ports[host]}\n'
                                           'components = [{ file = "visits.toml" }, { file = "notes.toml" }]\n')
    head = f'schema_version = 1\nkind = "organism"\nacl = []\n{TRUST}\ncommittee = {json.dumps(contacts)}\n'
    Path('visits.toml').write_text(f'{head}name = "visits"\noperator = "{operator}"\n'
                                   f'[content]\ntype = "visits"\ncode = "{hashes["r0"]}"\n')
    Path('notes.toml').write_text(f'{head}name = "notes"\nsurface = [{{ kind = "map", name = "notes", layout = "str>str" }}]\n')
    for host in HOSTS:
        for name in 'visits.toml', 'notes.toml', 'r0.wasm':
            shutil.copy(name, host)
        start(host, '--found')
    healthy()
    os.mkdir('mirror')
    must('key', 'new', 'mirror/node.key')
    for name in 'visits.toml', 'r0.wasm':
        shutil.copy(name, 'mirror')
    Path('mirror/node.toml').write_text(f'key = "node.key"\nlisten = "127.0.0.1:{free_port()}"\ndir = "state"\n'
                                        'components = [{ file = "visits.toml", replica = true }]\n')
    start('mirror')
    must('handshake', 'visits.toml', '-o', 'site')
    until(lambda: run('call', 'site', 'Visit', ADA).status == 0, 'the organism to start')
    must('backup', 'west', '-o', 'west.backup', '--with-key')


def mistakes():
    """what cannot work is refused at once, and so is a stranger's proposal"""
    module('r1', 1, 'memory_mib = 32\n')
    advice = run_build('projects/r1', '-o', 'r1.wasm').stdout
    assert 0 < advice.find('check upgrade NODE --program r1.wasm') < advice.find('upgrade NODE r1.wasm') < advice.find('For a new'), advice
    refused('nothing was compared', 'check', 'organism', 'r1.wasm', '--against', 'site', status=2)
    refused('already in force', 'upgrade', 'north', 'r0.wasm')
    refused('revision 0 is taken', 'upgrade', 'north', module('taken', 0, ABOUT='"Other."'))
    refused('of the type guests', 'upgrade', 'north', module('type', 1, TYPE='"guests"'))
    refused('the map or stream visits', 'upgrade', 'north', module('layout', 1, MAP='"guests"'))
    refused("content's key", 'upgrade', 'north', module('content', 1, KEY='stride'))
    refused('is a native organism', 'upgrade', 'north', 'r1.wasm', '--component', 'notes')
    refused('`coalition build` makes', 'upgrade', 'north', 'notes.toml', status=2)
    refused('add --key', 'upgrade', 'site', 'r1.wasm', status=2)
    must('key', 'new', 'stranger.key')
    refused('only a member or the operator', 'upgrade', 'site', 'r1.wasm', '--key', 'stranger.key')
    assert not any(ask('host', 'agree', host, '--list')['proposals'] or stores(host, 'r1') for host in HOSTS)


def cancelling():
    """a cancelled module is withdrawn and deleted everywhere"""
    wanted = ask('upgrade', 'north', module('dropped', 1, 'fuel = 2000000\n', SPINS=1))['hash']
    refused('raise `fuel` in', 'check', 'organism', 'dropped.wasm', '--count', 5)
    says('north', wanted, 'has approved it')
    says('west', wanted, 'has the module')
    assert allowed('north') == ['r0', 'dropped']
    refused('no such open proposal', 'upgrade', 'south', '--cancel')
    assert ask('upgrade', 'north', '--cancel')['cancelled'] == [wanted]
    until(lambda: not any(stores(host, 'dropped') for host in HOSTS), 'the module to be deleted')
    assert allowed('north') == ['r0']


def two_are_not_enough():
    """owners see the verified module and try it; two of four do not begin it, and one withdraws"""
    before = compiled('west')
    made = ask('upgrade', 'north', 'r1.wasm')
    wanted = made['hash']
    assert made['needed'] == 3 and not made['in_force'] and ask('upgrade', 'north', 'r1.wasm')['hash'] == wanted
    shown = must('host', 'agree', 'south', wanted, '--list')
    for text in hashes['r0'], hashes['r1'], '32 MiB (CHANGED from 64)', 'the command Return', 'the stream upgrades':
        assert text in shown, (text, shown)
    assert 'has not arrived' not in shown, shown
    tried = ask(*shown.split('  coalition ')[1].splitlines()[0].split())
    assert [(u['revision'], u['ok']) for u in tried['upgrades']] == [(1, True)] and allowed('south') == ['r0'], tried

    must('host', 'agree', 'south', wanted)
    kill('south')  # at some step between the consent and the approval
    start('south')
    for host in 'north', 'south':
        says(host, wanted, 'has approved it')
    must('host', 'agree', 'south', wanted, '--refuse')
    until(lambda: allowed('south') == ['r0'], 'south to withdraw')
    must('host', 'agree', 'east', wanted)
    says('east', wanted, 'has approved it')
    says('west', wanted, 'has the module')
    healthy()
    assert visit() == 0 and compiled('west') == before and allowed('west') == ['r0']


def three_while_writing():
    """the third consent begins it while writes go on; the late host stops only that member, and then catches up"""
    revisions, errors, done = [], [], threading.Event()

    def write():
        while not done.is_set():
            ran = run('call', 'site', 'Visit', '{"name": "busy"}', *WAIT)
            (errors if ran.status else revisions).append(ran.err if ran.status else int(ran.out))
            done.wait(0.05)

    before, writer = compiled('west'), threading.Thread(target=write)
    writer.start()
    try:
        until(lambda: revisions, 'a write')
        said = must('upgrade', 'south', 'r1.wasm', *WAIT)
        until(lambda: revisions[-1] == 1, 'a write under the new module')
    finally:
        done.set()
        writer.join()
    assert 'revision 1 is in force' in said and 'coalition handshake FILE --program r1.wasm' in said, said
    assert not errors and revisions == sorted(revisions) and revisions[0] == 0, (errors, revisions)
    assert int(must('get', 'site', 'busy', '--map', 'visits', *WAIT)) == len(revisions)
    must('handshake', 'visits.toml', '--program', 'r1.wasm', '-o', 'site')
    assert must('call', 'site', 'Return', ADA, *WAIT) == '1'

    assert missed('west')['hash'] == hashes['r1'] and compiled('west') == before
    assert 'WARNING: your node uses Wasmtime 48' in missed('west')['description']  # the pinned one lacks security fixes
    for host in 'west', 'north':
        status, doctor = run('status', host), run('doctor', host)
        for said in status.out + status.err, doctor.out + doctor.err:
            assert all(text in said for text in ("waits for its owner's consent", 'host agree', 'others go on without it')), said
            assert not any(text in said for text in ('not available', 'blocked', 'writes wait', 'not finish', 'undecided')), said
        assert status.status == 0, status
    code, = json.loads(get_http('west', '/_page/overview'))['wasm']
    assert (code['state'], code['revision']) == ('missed upgrade', None) and 'host agree' in code['advice'], code
    assert "owner's consent to an upgrade; its owner can see and accept it with `coalition host agree" in get_http('west', '/readyz')
    must('committee', 'notes.toml', '--wait', *WAIT)
    assert 'notes: its member opens again' not in Path('south.log').read_text(encoding='utf-8')
    must('host', 'agree', 'west', ask('host', 'agree', 'west', '--list')['proposals'][0]['hash'], *WAIT)
    healthy()
    refused('raise it above 1', 'upgrade', 'west', 'r0.wasm')


def replica():
    """a read replica goes on serving the old map, and serves the added stream once its owner agrees"""
    before = until(mirrored, 'the replica to serve')
    visit()
    until(lambda: mirrored()['visits'] > before['visits'], 'the replica to follow the old map')
    assert missed('mirror')['hash'] == hashes['r1'] and 'upgrades' not in mirrored()
    assert 'can accept the upgrade with `coalition host agree' in (status := run('status', '--node', 'mirror')).out, status
    must('host', 'agree', 'mirror', '--yes')
    until(lambda: mirrored().get('upgrades'), 'the replica to serve the new stream')
    kill('mirror')


def failing():
    """the operator's failed upgrade leaves the old module in force, and a corrected one with its revision begins"""
    bad = module('bad', 2, FAILS=1)
    refused('do not add up', 'check', 'upgrade', 'north', '--program', bad)
    wanted = ask('upgrade', 'site', bad, '--key', 'operator.key', *WAIT)['hash']
    for host in 'north', 'south':
        must('host', 'agree', host, wanted)
    with subprocess.Popen([PROGRAM, 'upgrade', 'site', bad, '--key', 'operator.key', '--wait'], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as proposer:
        assert any(wanted in line for line in proposer.stdout)
        refused('`upgrade` rule failed', 'host', 'agree', 'east', wanted, *WAIT)
        assert '`upgrade` rule failed' in proposer.communicate(timeout=PATIENCE)[1] and proposer.returncode == 1
    until(lambda: not any(stores(host, 'bad') for host in HOSTS), 'the module to be deleted')
    healthy()
    assert visit() == 1

    kill('west')
    module('r2', 2)
    upgrade_by_three('r2')
    assert visit() == 2


def away():
    """a host that was away for two upgrades catches up after one consent"""
    module('r4', 4)
    upgrade_by_three('r4')
    start('west')
    until(lambda: missed('west')['modules'] == [hashes['r2'], hashes['r4']], 'west to name both modules')
    refused('nothing was stored', 'host', 'agree', 'west', status=2)
    assert allowed('west') == ['r0', 'r1']
    must('host', 'agree', 'west', hashes['r4'])
    healthy()
    assert allowed('west') == ['r0', 'r1', 'r2', 'r4'] and visit() == 4


def restoring():
    """so does a host that is restored from a backup older than all upgrades"""
    kill('west')
    shutil.rmtree('west')
    must('restore', 'west.backup', 'west')
    start('west')
    # The other members return its signed consent to the first upgrade.
    until(lambda: missed('west')['modules'] == [hashes['r2'], hashes['r4']], 'west to name the other modules')
    must('host', 'agree', 'west', '--yes')
    healthy()


def restarting():
    """a restart compiles nothing, and the log replays"""
    before = {host: compiled(host) for host in HOSTS}
    kill(*HOSTS)
    for host in HOSTS:
        start(host)
    healthy()
    assert visit() == 4 and {host: compiled(host) for host in HOSTS} == before
    kill(*HOSTS)
    must('replay', 'north', '--snapshots')


def under_up():
    """one command upgrades all members of `up`"""
    with Up('.', 'r0.wasm', name='run') as up:
        assert ask('upgrade', up.dir, 'r1.wasm', *WAIT)['in_force']
        assert must('call', up.dir, 'Return', ADA, *WAIT) == '1' and not up.ended


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-upgrades-') as folder:
        os.chdir(folder)
        os.environ['COALITION_CODE_CACHE'] = os.path.abspath('cache')
        try:
            failed = play([founding, mistakes, cancelling, two_are_not_enough, three_while_writing, replica, failing, away,
                           restoring, restarting, under_up], go_on=False)
            for log in sorted(Path().glob('*.log')) if failed else ():
                for line in log.read_text(encoding='utf-8').splitlines()[-20:]:
                    note(f'{log.stem}: {line}')
            return int(failed)
        finally:
            kill(*list(nodes))


if __name__ == '__main__':
    sys.exit(main())
