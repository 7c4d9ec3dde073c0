#!/usr/bin/env python3
"""Owners change the hosts of an Atlas and a closed organism with `host join`, `agree` and `remove`.

  live_host_changes.py PROGRAM

Speaks TAP. The cases build on each other. Signals only the nodes that it started.
"""
import json
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from program import PROGRAM, run
from tap import PATIENCE, free_ports, play, until

COMMITTEES = 'atlas', 'berths'
nodes, peers = {}, {}


def must(*words):
    done = run(*words)
    assert done.status == 0, (words, done)
    return done.out.strip()


def ask(*words):
    return json.loads(must(*words, '--json'))


def refused(status, why, *words):
    done = run(*words)
    assert done.status == status and why in done.err, (words, done)
    return done.out


def start(folder):
    with open(f'{folder}.log', 'a', encoding='utf-8') as log:
        nodes[folder] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', folder], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    until(lambda: run('host', 'agree', folder, '--list').status == 0, f'{folder} to answer')


def kill(*folders):
    for folder in folders:
        process = nodes.pop(folder)
        process.kill()
        process.wait()


def place():
    port = free_ports(2)
    return f'127.0.0.1:{port}', ('--listen', f'127.0.0.1:{port}', '--http', port + 1)


def join_words(folder, name, *more, site='site'):
    address, options = place()
    return 'host', 'join', site, '--at', address, '--name', name, '--dir', folder, *options, *more


def join(folder, name, *more, site='site'):
    """Starts a new host, and returns the hash of its proposal."""
    made = ask(*join_words(folder, name, *more, site=site))
    peers[folder] = made['peer']
    start(folder)
    return made['hash']


def found(file, names, text):
    """text(committee) gives the files."""
    places = {name: place() for name in names}
    contacts = []
    for name in names:
        os.mkdir(name)
        made = ask('host', 'init', places[name][0], '--dir', name)
        peers[name] = made['peer']
        contacts.append(f'{name}={made["peer"]}@{places[name][0]}')
    for path, content in text(json.dumps(contacts)).items():
        Path(path).write_text(content, encoding='utf-8')
    for name in names:
        must('host', 'configure', file, '--found', '--dir', name, *places[name][1])
        start(name)
    must('committee', file, '--wait')


def proposals(folder):
    return {p['hash']: p for p in ask('host', 'agree', folder, '--list')['proposals']}


def has_members(*folders, file='site', committees=COMMITTEES):
    views = [json.loads(run('committee', file, '--component', c, '--json').out) for c in committees]
    return all(v['settled'] and sorted(v['roster']) == sorted(peers[f] for f in folders) for v in views)


def names_on(folder):
    return dict(line.split('@')[0].split('=') for line in Path(folder, 'hosts').read_text(encoding='utf-8').split())


def on_terminal(answer, *words):
    ours, theirs = pty.openpty()
    with subprocess.Popen([PROGRAM, *words], stdin=theirs, stdout=subprocess.PIPE, stderr=theirs, text=True) as process:
        os.write(ours, answer.encode() + b'\n')
        said = process.communicate(timeout=2 * PATIENCE)[0]
    os.close(ours)
    os.close(theirs)
    assert process.returncode == 0, said
    return said


def founding():
    """three owners run an Atlas and a closed organism"""
    writer = must('key', 'new', 'writer.key')
    found('harbour.toml', ['north', 'south', 'east'], lambda committee: {
        'berths.toml': f'''schema_version = 1
kind = "organism"
name = "harbour.berths"
committee = {committee}
trust = "majority"
acl = [{{ require = "peers", peers = {json.dumps([*peers.values(), writer])} }}]
surface = [{{ kind = "map", name = "ships", layout = "u16>str" }}]
''',
        'harbour.toml': f'''schema_version = 1
instance_name = "example.harbour"
operator = "{writer}"
atlas = {{ instance = "default", acl = [], trust = "majority", committee = {committee} }}
organism = [{{ role = "berths", stable_id = "{must('stable-id', 'harbour.berths').split()[0]}", config = "berths.toml" }}]
'''})
    must('handshake', 'harbour.toml', '-o', 'site')
    must('put', 'berths.toml', 7, 'Albatross', '--key', 'writer.key')


def mistakes():
    """a present host's name, an unknown member and another node's directory are refused"""
    refused(1, 'is called south', *join_words('new', 'south', '--replaces', 'east'))
    refused(1, 'not a present member', *join_words('new', 'west', '--replaces', 'west'))
    refused(1, "another node's directory", *join_words('north', 'west'))
    refused(1, 'at least 3 members', 'host', 'remove', 'north', 'east')
    assert not os.path.exists('new/node.toml') and os.path.exists('new/.gitignore')
    private = 'unshare', '-rm', 'sh', '-c', 'mount -t tmpfs none /var/lib && { "$@"; ls /var/lib; }', 'sh'
    if shutil.which('unshare') and subprocess.run([*private, 'true'], capture_output=True).returncode == 0:
        done = subprocess.run([*private, PROGRAM, 'host', 'join', 'site', '--at', place()[0], '--name', 'west'],
                              capture_output=True, text=True)
        assert '--dir' in done.stderr and done.stdout == '', done


def silent_committee():
    """a committee that does not answer is left out only if the owner chooses the others"""
    Path('far.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "far"\ncommittee = ["{must("key", "new", "far.key")}@{place()[0]}"]\n'
                                'surface = [{ kind = "map", name = "m", layout = "u16>str" }]\n', encoding='utf-8')
    far = f'{{ role = "far", stable_id = "{must("stable-id", "far").split()[0]}", config = "far.toml" }}, '
    without_atlas = re.sub('(?m)^atlas.*', '', Path('harbour.toml').read_text(encoding='utf-8'))  # its id depends on the members
    Path('wider.toml').write_text(without_atlas.replace('organism = [', 'organism = [' + far), encoding='utf-8')
    words = join_words('chooser', 'east', '--replaces', 'east', '--timeout', 3, site='wider.toml')
    refused(3, 'no member of far answers; check the network, choose the others with --component', *words)
    assert not os.path.exists('chooser/node.toml')
    assert len(ask(*words, '--component', 'berths')['components']) == 1


def replacing():
    """a dead host is replaced in both committees with four commands; an impostor gets nothing"""
    kill('east')
    shutil.rmtree('east')
    false = join('impostor', 'east', '--replaces', 'east')
    until(lambda: false in proposals('north'), "the impostor's proposal")
    refused(2, "never decides on a stranger's", 'host', 'agree', 'north', '--yes')
    refused(2, "never decides on a stranger's", 'host', 'agree', 'north', false[:16], '--yes')
    shown = refused(2, 'no terminal', 'host', 'agree', 'north')
    assert false in shown and 'replace the host east by the new host east in atlas, harbour.berths' in shown, shown
    assert 'Nothing was stored' in on_terminal('n', 'host', 'agree', 'north')
    assert proposals('north')[false]['decision'] is None

    words = join_words('east2', 'east', '--replaces', 'east')
    made = ask(*words)
    real, peers['east2'] = made['hash'], made['peer']
    assert ask(*words) == made
    said = must('host', 'start', 'east2', '--no-systemd')
    assert f'host agree NODE {real}' in said and not re.search('founding|clause|ports are open', said), said
    assert 'Once 1 more' in must('host', 'agree', 'north', real)
    kill('north')
    start('north')
    until(lambda: proposals('south')[real]['backed'], "North's consent to reach South")
    assert 'done in every committee' in must('host', 'agree', 'south', '--yes', '--timeout', PATIENCE)
    until(lambda: has_members('north', 'south', 'east2'), 'the new rosters')
    until(lambda: names_on('north')['east'] == peers['east2'], 'the name to pass on')
    until(lambda: false not in proposals('south'), "the impostor's proposal to be outdated")
    refused(1, 'is called east', 'host', 'agree', 'south', false)
    kill('impostor')
    refused(1, 'a member already', *words)
    must('host', 'stop', 'east2')
    start('east2')


def adding():
    """a quorum adds a host while an owner is away, who learns of it later; consent can be withdrawn"""
    west = join('west', 'west')
    must('host', 'agree', 'north', west)
    must('host', 'agree', 'north', west, '--refuse')
    until(lambda: peers['north'] not in proposals('east2')[west]['agreed'] and proposals('south')[west], 'the withdrawal')
    kill('south')
    assert 'Once 1 more' in must('host', 'agree', 'east2', west)
    until(lambda: peers['east2'] in proposals('north')[west]['agreed'], "East's consent to reach North")
    assert 'done in every committee' in on_terminal('y', 'host', 'agree', 'north', west[:8], '--timeout', str(PATIENCE))
    start('south')
    until(lambda: names_on('south')['west'] == peers['west'], 'South to learn the name')
    until(lambda: has_members('north', 'south', 'east2', 'west'), 'four members')


def removing():
    """a host is removed, and the data is still there after every node has restarted"""
    made = must('host', 'remove', 'south', 'north')
    removal = re.findall(r'[0-9a-f]{64}', made)[0]
    assert 'YOUR node' in must('host', 'agree', 'north', removal, '--refuse')
    must('host', 'agree', 'west', removal)
    must('host', 'agree', 'east2', removal, '--timeout', PATIENCE)
    until(lambda: has_members('south', 'east2', 'west'), 'three members')
    kill('north')
    try:
        until(lambda: 'no longer a member' in must('host', 'start', 'north', '--no-systemd'), 'North to be told')
        assert 'continues by itself' not in must('host', 'start', 'north', '--no-systemd')
    finally:
        must('host', 'stop', 'north')
    kill(*list(nodes))
    hosts = Path('west/hosts').read_text(encoding='utf-8')
    Path('west/hosts').write_text(hosts, encoding='utf-16')
    assert 'UTF-16' in ''.join(run('doctor', 'west', '--timeout', '200ms')[1:])
    Path('west/hosts').write_text(hosts, encoding='utf-8-sig')
    assert 'west/hosts' not in ''.join(run('doctor', 'west', '--timeout', '200ms')[1:])
    Path('west/hosts').write_text(hosts, encoding='utf-8')
    for folder in 'east2', 'west':
        start(folder)
    file = next(Path('west').glob('public/*/organism-1.toml'))
    Path('later.toml').write_text(f'peers = {json.dumps(Path("west/hosts").read_text(encoding="utf-8").split())}\n'
                                  + file.read_text(encoding='utf-8'), encoding='utf-8')
    must('put', 'later.toml', 8, 'Petrel', '--key', 'writer.key', '--timeout', PATIENCE)
    assert must('get', 'later.toml', 7) == 'Albatross'
    assert run('put', 'later.toml', 9, 'Stranger').status != 0
    kill(*list(nodes))


def growing():
    """an organism of one host grows from its own handshake, and takes majority trust with the third"""
    found('alone.toml', ['first'], lambda committee: {'alone.toml': f'''schema_version = 1
kind = "organism"
name = "harbour.alone"
committee = {committee}
acl = [{{ require = "peers", peers = ["{peers['first']}", "{must('key', 'show', 'writer.key')}"] }}]
surface = [{{ kind = "map", name = "ships", layout = "u16>str" }}]
'''})
    must('put', 'alone.toml', 1, 'Tern', '--key', 'writer.key')
    must('handshake', 'alone.toml', '-o', 'alone')
    must('host', 'agree', 'first', join('second', 'second', site='alone'), '--timeout', PATIENCE)
    third = join('third', 'third', site='alone')
    assert 'trust = "majority"' in must('host', 'agree', 'first', third)
    must('host', 'agree', 'second', third, '--timeout', PATIENCE)
    until(lambda: has_members('first', 'second', 'third', file='alone', committees=['harbour.alone']), 'three members')
    assert ask('committee', 'alone')['trust']['rule'] == 'majority'
    must('put', 'alone', 2, 'Skua', '--key', 'writer.key', '--timeout', PATIENCE)
    assert must('get', 'alone', 1) == 'Tern'


def main():
    with tempfile.TemporaryDirectory(prefix='coalition-hosts-') as folder:
        os.chdir(folder)
        os.environ['HOME'] = os.environ['XDG_CONFIG_HOME'] = folder
        try:
            failed = play([founding, mistakes, silent_committee, replacing, adding, removing, growing], go_on=False)
        finally:
            kill(*list(nodes))
            run('host', 'stop', 'east2')
        for log in sorted(Path().glob('*.log')):
            text = log.read_text(encoding='utf-8')
            if failed:
                print(''.join(f'# {log}: {line}\n' for line in text.splitlines()[-25:]), end='')
            assert not re.search(r'Sanitizer|runtime error:|assertion', text, re.I), text[-4000:]
        return failed


if __name__ == '__main__':
    sys.exit(1 if main() else 0)
