"""An operator's year on three real nodes, which are not restarted before its end."""
import json
import random
import shutil
import subprocess
from pathlib import Path

from live_bed import PROGRAM, ask, checked, run
from rotation_bed import WAIT, edit, entries, fails, key, main, member, rotation
from tap import PATIENCE, until

STEPS = 'check announce seal prepare tickets deploy publish drain retire record'.split()
GATED = 'acl = [{ require = "own-issuer" }]\n'
KILL_WITHIN_S = 0.03


def republished(*changes, modules=2):
    return ['Published', 'Published', *changes, 'TicketIssuerRotated'] + ['ModuleRetired'] * modules


def write(h):
    """Appends the next number through the very first file."""
    h.written += 1
    until(lambda: run('collection', 'write', '0.toml', 'log', 'stream', 'lines', 'append', str(h.written), *WAIT)[0] == 0,
          'a write to be acknowledged')


def die_in(step, args, kill):
    """Runs one step that never reaches the journal. It is killed on its way, or fails at its very end."""
    folder = args[args.index('-o') + 1]
    blocked = f'mkdir -p {folder}/journal.json.$$.new; exec "$@"'
    with subprocess.Popen(['sh', '-c', blocked, 'sh', PROGRAM, *args, '--json'], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as p:
        assert next(e['step'] for e in map(json.loads, p.stdout) if e['event'] == 'started') == step
        try:
            p.wait(random.uniform(0, KILL_WITHIN_S) if kill else PATIENCE)
        except subprocess.TimeoutExpired:
            p.kill()
        said = p.stderr.read()
    assert (kill and p.returncode == -9) or 'journal.json' in said, (step, p.returncode, said)


def rotate(h, edits, changes, story, *more, dying=False):
    """One rotation, and all that must hold after it."""
    old, new = f'{h.month}.toml', f'{h.month + 1}.toml'
    args = rotation(old, edit(old, new, *edits), '--empty', *more)
    h.month += 1
    assert ask('diff', old, new)['fingerprint_changes'] == changes
    planned = [e['step'] for e in map(json.loads, checked(*args, '--dry-run', '--json').splitlines())]
    for step in STEPS if dying else ['publish', 'record']:
        if dying and step in planned:
            die_in(step, args, kill=True)
            die_in(step, args, kill=False)
        checked(*args, '--until', step)
        write(h)
    assert 'started' not in checked(*args, '--json')

    ids = ask('freeze', new)
    assert (ids['coalition_id'] != ask('freeze', old)['coalition_id']) == changes
    assert Path(new).read_text().startswith('# The harbour.\n')
    assert ids['coalition_id'] in next(Path(f'to-{h.month}/handshake').glob('*.json')).read_text()
    for file, must_act in (old, changes), (new, False):
        watched = run('watch', file, '--once', *WAIT)
        assert watched[0] == must_act, (file, watched)
    told = entries(new)
    if changes:
        h.archives += ['--earlier', f'to-{h.month}.chronicle']
        told = entries(old, '--from', h.archives[-1]) + told
        assert f'retired, replacement atlas {ids["modules"]["atlas"]["module_root"]}' in run('bind', old, *WAIT)[1]
    assert [e['kind'] for e in told if e['seq'] > h.told] == ['Advisory', *story], told
    h.told = told[-1]['seq']
    assert ask('atlas', 'get', new, h.log)['endpoint_hints'] == ['https://log.example']
    until(lambda: [json.loads(line)['value'] for line in Path('followed').read_text().splitlines()]
          == list(range(1, h.written + 1)), 'the follower to have each write once')


def publish(h):
    """the coalition is published, and an integrator follows a member from now on"""
    h.month, h.written, h.archives, h.log = 0, 0, [], ask('organism', 'log.toml')['stable_id']
    published = {'coalition': ask('freeze', '0.toml')['coalition_id'], 'notes': ask('id', 'Open.')['ids'][0]}
    h.told = ask('chronicle', 'append', '0.toml', 'published', json.dumps(published), '--key', 'operator.key')['seq']
    checked('atlas', 'publish', '0.toml', '--member', h.log, '--key', 'operator.key', '--hint', 'https://log.example')
    h.guest, h.banned = key('guest'), key('banned')
    for who in ('guest', 'banned'):
        checked('tickets', 'request', '0.toml', '--key', who + '.key', '--aud', 'chronicle', '--days', '3', '-o', who + '.ticket')
    checked('tickets', 'revoke', '0.toml', '--key', 'operator.key', '--sub', h.banned)
    with open('followed', 'w') as out:
        h.others.append(subprocess.Popen([PROGRAM, 'get', '0.toml', '-c', 'log', '--stream', 'lines', '--oldest', '--json'], stdout=out))


def add_a_member(h):
    """a member is added"""
    h.second = member('second', h.organism('second'))
    rotate(h, [('[atlas]', h.second + '[atlas]')], True, republished('MemberAdded'))
    checked('bind', '1.toml')


def rotate_content(h):
    """a member's ACL changes, with the operator killed in each step: the fingerprint stands, and a pin is refused by name"""
    edit('log.toml', 'log-2.toml', ('acl = []', 'acl = [{ require = "readers" }]'))
    rotate(h, [('log.toml', 'log-2.toml')], False, ['MemberRotated'], dying=True)
    pin = f'content_hash = "{ask("organism", "log.toml")["content_hash"]}"\nconfig'
    edit('0.toml', 'pinned.toml', ('config', pin))
    until(lambda: 'the content hash is pinned to' in run('bind', 'pinned.toml', '--timeout', '2')[1], 'a refusal by name')


def retire_a_member(h):
    """a member retires, with the operator killed in each step"""
    rotate(h, [(h.second, '')], True, republished('MemberRemoved') + ['OrganismRetired'], '--retire', 'second', dying=True)
    assert ask('atlas', 'get', '2.toml', ask('organism', 'second.toml')['stable_id'])['status'] == 'Retired'


def upgrade_modules(h):
    """two modules begin to ask for tickets, and a third is shipped"""
    almanac = f'[almanac]\ninstance = "t"\ncadence_ms = 60000\n{GATED}{h.committee}'
    rotate(h, [('[atlas]\n', almanac + '[atlas]\n' + GATED), ('[chronicle]\n', '[chronicle]\n' + GATED)], True,
           republished('ModuleUpgraded', 'ModuleShipped', 'ModuleUpgraded'))


def rotate_the_issuer(h):
    """the issuer rotates: tickets are issued again unless revoked, and the signers keep their settings"""
    rotate(h, [('"one"', '"two"')], True, republished(modules=3))
    note = ('chronicle', 'append', '5.toml', 'other:note', 'hello', '--key', 'guest.key', '--ticket')
    fails(1, 'rotat', *note, 'guest.ticket')
    h.told = ask(*note, next(Path('to-5/tickets', h.guest).iterdir()))['seq']
    assert not Path('to-5/tickets', h.banned).exists()
    fails(1, 'max_life', 'tickets', 'request', '5.toml', '--key', 'guest.key', '--aud', 'atlas', '--days', '10')


def rename(h):
    """the coalition is renamed, and its old name is spent; the nodes now hold more tickets than they can show"""
    rotate(h, [('"harbour"', '"harbour-v2"')], True, ['CoalitionRetired', *republished(modules=3)])
    fails(2, 'spent_names', 'freeze', edit('6.toml', 'back.toml', ('harbour-v2', 'harbour')))
    fails(1, 'is spent', *rotation('6.toml', '5.toml'))


def audit(h):
    """after kill -9 of all and a restore of one, the Chronicle verifies across the year, and replay follows every marker"""
    for host in h.hosts:
        host.process.kill()
        host.process.wait()
    chain = ask('replay', 'hosts')['chain']
    assert len(chain) == 14 and [c['component'] for c in chain if not c['next']] == ['second'], chain
    lost = h.hosts[0].folder
    ask('backup', lost / 'node.toml', '-o', 'backup', '--with-key')
    shutil.rmtree(lost)
    assert all(log['component'] for log in ask('restore', 'backup', lost)['logs'])
    for host in h.hosts:
        host.start()
    report = ask('chronicle', 'verify', '6.toml', *h.archives, *WAIT)
    assert (report['size'], report['segments']) == (h.told, 6) and 'seal' not in str(report['warnings']), report
    write(h)


def decommission(h):
    """once the nodes drop the old deployments, an integrator is told where the present file is"""
    for host in h.hosts:
        host.stop()
        shutil.rmtree(host.folder / 'releases/to-5')
        host.start()
    checked('atlas', 'list', '6.toml', *WAIT)
    fails(1, 'get the present one from https://harbour.example/news', 'atlas', 'list', '5.toml', *WAIT)


main([publish, add_a_member, rotate_content, retire_a_member, upgrade_modules, rotate_the_issuer, rename, audit,
      decommission], size=3)
