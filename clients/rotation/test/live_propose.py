"""Four owners, an Atlas, a Chronicle and a closed Python organism: rotations as proposals, while West is absent.

The cases build on each other. Each owner's commands name only that owner's directory.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import PROGRAM, ask, checked, run
from rotation_bed import WAIT, fails, key
from service_bed import PYTHON_ENV
from tap import PATIENCE, free_ports, play, until

os.environ.update(PYTHON_ENV)  # the hosts record the path of their interpreter, and their commands start it
OWNERS = 'north', 'south', 'east'
EARLY = '--remove', 'pledges', '--key', 'north.key', '-o', 'early'  # proposed before East's host is replaced
nodes, keys = {}, {}


def place():
    port = free_ports(2)
    return f'127.0.0.1:{port}', ('--listen', f'127.0.0.1:{port}', '--http', str(port + 1), '--program', 'pledges/pledges.py')


def start(name):
    with open(f'{name}.log', 'a', encoding='utf-8') as log:
        nodes[name] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def kill(name):
    process = nodes.pop(name)
    process.kill()
    process.wait()


def says(name, text):
    until(lambda: text in Path(f'{name}.log').read_text(encoding='utf-8'), f'{name} to say {text}')


def releases(name):
    return sorted(path.parent.name for path in Path(name, 'releases').glob('*/release.json'))


def agree(name, proposal):
    until(lambda: run('host', 'agree', name, proposal, '--list', '--timeout', '1')[0] == 0, f'{name} to get the proposal')
    return checked('host', 'agree', name, proposal, '--yes', *WAIT)


def stalls(reason, *words):
    """The rotation times out for that reason. On a busy machine, one short run may end before the nodes have given it."""
    def reports_it():
        status, out, err = run('rotate', *words, '--timeout', '3')
        assert status == 3, (words, status, out, err)
        return reason in out + err

    until(reports_it, f'the rotation to report "{reason}"')


def propose(*words):
    """Runs it until it waits for the owners, and returns the hash."""
    status, out, err = run('rotate', *words, '--timeout', '2')
    assert status == 3 and 'nothing has changed yet' in err, (out, err)
    return re.search('coalition host agree NODE ([0-9a-f]{64})', out)[1]


def carried_out(*words, without=()):
    """One command of the operator's, and one of three owners. Returns the hash, and what the last owner saw."""
    with subprocess.Popen([PROGRAM, 'rotate', *words, '--json', *WAIT], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as process:
        try:
            proposal = next((e['text'] for e in map(json.loads, process.stdout) if e.get('event') == 'proposed'), None)
            assert proposal, process.stderr.read()
            shown = [agree(name, proposal) for name in OWNERS]
            out, err = process.communicate(timeout=4 * PATIENCE)
        finally:
            process.kill()
    assert process.returncode == 0 and 'the rotation is complete' in out, (out, err)
    assert re.findall(r'(\w+) does not run the new deployments', out) == list(without), out
    return proposal, shown[-1]


def pledge(writer, amount):
    return run('call', 'north', 'pledges', 'add', json.dumps({'name': 'ann', 'amount': amount}), '--key', f'{writer}.key', *WAIT)


def organism(name):
    """The handshake of somebody else's organism."""
    Path(f'{name}.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "example.{name}"\noperator = "{key(name)}"\n'
                                    'surface = [{ kind = "map", name = "levels", layout = "str>str" }]\n', encoding='utf-8')
    checked('handshake', f'{name}.toml', '-o', f'{name}-site')
    return f'{name}={name}-site'


def edit_json(path, **changes):
    Path(path).write_text(json.dumps({**json.loads(Path(path).read_text(encoding='utf-8')), **changes}), encoding='utf-8')


def founding():
    """four hosts start; East's is replaced, and a hand-written file with the first committee is refused"""
    places = {name: place() for name in ('north', 'south', 'first-east', 'west')}
    for name, (address, _) in places.items():
        Path(f'{name}.host').write_text(checked('host', 'init', address, '--name', name.split('-')[-1], '--dir', name), encoding='utf-8')
    hosts = '--hosts', *(f'{name}.host' for name in places)
    keys.update({name: key(name) for name in ('north', 'south', 'writer')})
    checked('new', 'organism', 'pledges', '--lang', 'python')
    checked('compose', 'organism', 'pledges', './pledges', '--key', 'south.key', '--public', *hosts, '-o', 'pledges.toml')
    fix_writers('pledges.toml')
    checked('compose', 'coalition', 'harbour', 'pledges.toml', '--module', 'atlas', '--module', 'chronicle', '--key', 'north.key',
            *hosts, '-o', 'harbour.toml')
    for name, (_, options) in places.items():
        checked('host', 'configure', 'harbour.toml', '--found', '--dir', name, *options)
        start(name)
    checked('committee', 'harbour.toml', '--wait', *WAIT)
    checked('handshake', 'harbour.toml', '-o', 'site')
    assert pledge('south', 5)[0] == 0
    checked('atlas', 'publish', 'site', '--member', 'pledges', '--key', 'south.key', '--hint', 'https://south.example', *WAIT)

    keys['early'] = propose('north', *EARLY)
    shutil.rmtree('early')

    kill('first-east')
    address, options = place()
    joining = ask('host', 'join', 'site', '--at', address, '--name', 'east', '--replaces', 'east', '--dir', 'east', *options)
    start('east')
    for name in 'north', 'south', 'west':
        agree(name, joining['hash'])
    checked('committee', 'north', '--wait', *WAIT)
    kill('east')
    keys['moved'] = place()[0]
    config = Path('east/node.toml')
    config.write_text(config.read_text(encoding='utf-8').replace(address, keys['moved']), encoding='utf-8')
    start('east')
    until(lambda: f'at {keys["moved"]}' in run('status', 'north', '--timeout', '2')[1], "East's new address")
    Path('stale.toml').write_text(Path('harbour.toml').read_text(encoding='utf-8').replace('"harbour"', '"harbour-2"'), encoding='utf-8')
    fails(3, 'the `committee` of the new atlas is out of date', 'rotate', 'north', 'stale.toml', '--propose',
          '--key', 'north.key', '-o', 'stale', '--timeout', '2')


def lost_folder():
    """without its folder, a proposal is withdrawn although the hosts have changed, but not for a file with other addresses"""
    keys['later'] = propose('north', *EARLY[:-1], 'later')
    shutil.copytree('later/new', 'edited')
    file = Path('edited/coalition.toml')
    file.write_text(file.read_text(encoding='utf-8').replace(keys['moved'], place()[0]), encoding='utf-8')
    fails(2, 'no open one', 'rotate', 'north', file, '--propose', '--key', 'north.key', '-o', 'none', '--withdraw', *WAIT)
    assert keys['early'] in checked('rotate', 'north', *EARLY, '--withdraw', *WAIT)


def withdrawn():
    """a withdrawn rotation resumes neither from its folder nor from an earlier copy"""
    later, proposal = ('north', *EARLY[:-1], 'later'), keys['later']
    for name in OWNERS:
        agree(name, proposal)
    checked('rotate', *later, '--until', 'check', *WAIT)
    shutil.copytree('later', 'copy')
    assert f'proposal-{proposal[:16]}' in checked('rotate', *later, '--withdraw', *WAIT)
    for folder in 'later', 'copy':
        fails(1, 'was withdrawn', 'rotate', *later[:-1], folder, '--until', 'announce', *WAIT)


def admit():
    """a writer is admitted and the data is kept, although West refuses and its host is off"""
    words = 'north', '--component', 'pledges', '--admit', keys['writer'], '--key', 'south.key', '-o', 'may'
    assert f'--admit {keys["writer"]}' in pledge('writer', 1)[2]
    fails(1, 'a fresh key', 'call', 'site', 'pledges', 'add', '{"name": "ann", "amount": 1}', *WAIT)
    assert 'a dry run' in checked('rotate', *words, '--dry-run') and not Path('may').exists()
    waiting = run('rotate', *words, '--timeout', '2')[1]
    assert re.search('it needs 3 more of .*east', waiting), waiting
    checked('host', 'agree', 'west', propose(*words), '--refuse', *WAIT)
    until(lambda: 'refused:' in checked('host', 'agree', 'north', '--list'), "West's refusal")
    kill('west')
    keys['may'], shown = carried_out(*words, without=['west'])
    for part in 'its data is kept', f'admits: {keys["writer"]}', 'The window is 0s':
        assert part in shown, shown
    assert 'NEW' not in shown and 'NO LONGER' not in shown and re.search('hosts: .*east', shown), shown
    assert keys['moved'] in Path('may/new/organism.toml').read_text(encoding='utf-8')
    assert pledge('writer', 2)[0] == 0
    assert checked('get', 'north', 'ann', '--component', 'pledges', '--key', 'writer.key', *WAIT).strip() == '7'
    assert 'the rotation is complete' in checked('rotate', *words)
    fails(2, 'a retired deployment of pledges', 'rotate', 'north', 'stale.toml', '--propose', '--key', 'north.key', '-o', 'stale')
    fails(2, 'belongs to another rotation', 'rotate', 'north', '--remove', 'pledges', '--key', 'north.key', '-o', 'may')


def add():
    """nothing is announced without a quorum; nodes refuse a false seal, and sign only after the window, for a running successor"""
    start('west')
    words = 'north', '--add', organism('tides'), '--key', 'north.key', '-o', 'june', '--window', '6s'
    before = checked('chronicle', 'list', 'site', *WAIT)
    keys['june'] = proposal = propose(*words)
    checked('host', 'agree', 'west', proposal, '--refuse', *WAIT)
    shown = agree('north', proposal)
    assert 'member-added: organism tides' in shown and 'The window is 6s' in shown and not re.search('member-content|OTHER|The new files', shown), shown
    agree('south', proposal)
    assert 'the window stays 6s' in run('rotate', *words[:-1], '0', '--timeout', '1')[1]
    assert propose(*words) == proposal and checked('chronicle', 'list', 'site', *WAIT).count('published') == before.count('published')
    agree('east', proposal)
    says('east', f'{proposal[:16]}: a quorum has agreed; waits for the operator')
    checked('rotate', *words, '--until', 'seal', *WAIT)

    shutil.copytree('june', 'false')
    text = Path('june/new/coalition.toml').read_text(encoding='utf-8')
    Path('false/new/coalition.toml').write_text(re.sub('root = "[0-9a-f]{64}"', f'root = "{"ab" * 32}"', text), encoding='utf-8')
    edit_json('false/journal.json', fingerprint=None)
    false = ['false' if word == 'june' else word for word in words]
    stalls("refused a stage: the old Chronicle", *false)
    assert [len(releases(name)) for name in OWNERS] == [1, 1, 1]

    checked('rotate', *words, '--until', 'publish', *WAIT)
    souths = Path('south', 'releases', f'proposal-{proposal[:16]}', 'coalition.toml')
    edit_json('june/journal.json', steps_done=8)
    for name in OWNERS:
        says(name, 'the agreed window of 6s is still open')
        progress = Path(name, 'releases', f'proposal-{proposal[:16]}', 'progress.json')
        edit_json(progress, ready_ms=json.loads(progress.read_text(encoding='utf-8'))['ready_ms'] + 3600000)
    stalls('does not have the seal of the agreed rotation', *false)
    edit_json('june/release.json', stage='Complete')
    fails(3, 'the agreed window of 6s is still open', 'rotate', *words, '--timeout', '3')
    assert json.loads(souths.with_name('release.json').read_text(encoding='utf-8'))['stage'] == 'Running'
    kept = souths.read_bytes()
    kill('south')
    souths.write_text('damaged', encoding='utf-8')  # so the successors lack a quorum
    for name in OWNERS:
        edit_json(Path(name, 'releases', f'proposal-{proposal[:16]}', 'progress.json'), ready_ms=1)
    start('south')
    says('south', 'retiring atlas: waits until the new')
    nodes['east'].send_signal(signal.SIGSTOP)  # it joined later, so the files lack its address
    for folder in 'june', 'lost':
        fails(1, 'being retired', 'rotate', *(word.replace('june', folder) for word in words), '--withdraw', *WAIT)
    nodes['east'].send_signal(signal.SIGCONT)
    assert releases('west') == [] and 'the rotation has begun without this node' in Path('west.log').read_text(encoding='utf-8')
    checked('atlas', 'publish', 'site', '--member', 'pledges', '--key', 'south.key', '--hint', 'https://south.example/2', *WAIT)
    souths.write_bytes(kept)
    kill('south')
    start('south')
    assert 'the rotation is complete' in checked('rotate', *words, *WAIT)


def cards():
    """the new Atlas shows South's newest card as an earlier one, and takes the new member's"""
    until(lambda: 'https://south.example/2' in checked('atlas', 'list', 'north', *WAIT), 'the earlier card')
    status, out, _ = run('atlas', 'get', 'north', 'pledges', *WAIT)
    assert status == 1 and 'earlier card, signed 1 rotation ago: Active, version' in out, out
    checked('atlas', 'publish', 'north', '--member', 'tides', '--key', 'tides.key', *WAIT)
    assert checked('get', 'june/handshake', 'ann', '--component', 'pledges', '--key', 'writer.key', *WAIT).strip() == '7'


def remove():
    """from a handshake: a withdrawn proposal ends, also without its folder, and nodes refuse a Deployment that was not agreed"""
    checked('handshake', 'north', '-o', 'laptop')
    words = 'laptop', '--remove', 'tides', '--key', 'north.key', '--window', '0', '--force'
    withdrawn = propose(*words, '-o', 'mistake')
    checked('rotate', *words, '-o', 'mistake', '--withdraw', *WAIT)
    fails(1, 'cancelled', 'host', 'agree', 'south', withdrawn, '--yes')
    fails(1, 'was withdrawn', 'rotate', *words, '-o', 'mistake')
    withdrawn = propose(*words, '-o', 'lost')
    shutil.rmtree('lost')
    fails(2, 'no open one', 'rotate', 'laptop', '--remove', 'pledges', '--key', 'north.key', '-o', 'lost', '--withdraw', *WAIT)
    assert withdrawn in checked('rotate', *words, '-o', 'lost', '--withdraw', *WAIT) and not Path('lost').exists()
    fails(1, 'cancelled', 'host', 'agree', 'south', withdrawn, '--yes')
    fails(2, 'no open one', 'rotate', *words, '-o', 'lost', '--withdraw', *WAIT)

    words += '-o', 'july'
    keys['july'] = proposal = propose(*words)
    for name in OWNERS:
        assert 'tides is no longer listed' in agree(name, proposal)
    checked('rotate', *words, '--until', 'prepare', *WAIT)
    record = next(Path('july').glob('*.deployment'))
    shutil.copy(next(Path('june').glob('*.deployment')), record)
    stalls('a Deployment that the owner did not agree to', *words)
    assert [len(releases(name)) for name in OWNERS] == [2, 2, 2]
    record.unlink()
    edit_json('july/journal.json', steps_done=3)
    assert 'the rotation is complete' in checked('rotate', *words, *WAIT)
    until(lambda: 'signed 2 rotations ago' in checked('atlas', 'list', 'north', *WAIT), 'the earlier card')
    published = checked('atlas', 'publish', 'north', '--member', 'pledges', '--key', 'south.key', *WAIT)
    assert 'https://south.example/2' in published and 'earlier' not in checked('atlas', 'list', 'north', *WAIT)


def catch_up():
    """West agrees later, without the operator; its node then stands in for South's"""
    assert releases('west') == []
    for command in 'status', 'committee':
        said = ''.join(run(command, 'west')[1:])
        assert re.search(f'does not run the successor.*`coalition host agree west {keys["may"]}`', said), said
    assert 'a deployment of pledges that has retired' in run('handshake', 'west', '-o', 'stale')[2]
    assert 'does not run the successor' not in checked('status', 'north', *WAIT)
    for month in 'may', 'june', 'july':
        if month != 'july':  # it has not refused that one
            agree('west', keys[month])
        says('west', f'{keys[month][:16]}: the rotation is complete')
    checked('committee', 'west', '--wait', *WAIT)
    kill('south')
    assert pledge('writer', 3)[0] == 0
    checked('atlas', 'publish', 'west', '--member', 'pledges', '--key', 'south.key', *WAIT)
    start('south')


def exclude():
    """the writer is excluded again, although that is the first ACL; a host cannot be"""
    words = 'north', '--component', 'pledges', '--key', 'south.key', '-o', 'august'
    fails(2, 'no --key is that of its `operator`', 'rotate', 'north', '-c', 'pledges', '--exclude', keys['writer'],
          '--key', 'north.key', '-o', 'august')
    fails(1, 'is a host of pledges', 'rotate', *words, '--exclude', keys['writer'], '--exclude', 'west')
    checked('handshake', 'north', '-o', 'before')
    _, shown = carried_out(*words, '--exclude', keys['writer'])
    status, _, err = run('call', 'before', 'pledges', 'add', '{"name": "ann", "amount": 1}', '--key', 'writer.key', *WAIT)
    assert status == 1 and 'not listed' in err and 'unknown' not in err, err
    assert f'no longer admits: {keys["writer"]}' in shown and '  admits' not in shown, shown
    assert pledge('writer', 1)[0] == 1 and pledge('south', 1)[0] == 0
    assert checked('get', 'north', 'ann', '--component', 'pledges', '--key', 'south.key', *WAIT).strip() == '11'


def competing():
    """of two agreed rotations of one organism, the one that comes second fails, and says that it changed nothing"""
    checked('handshake', 'north', '-o', 'before')
    words = 'before', '--component', 'pledges', '--key', 'south.key', '--admit'
    second = *words, key('second'), '-o', 'second'
    proposal = propose(*second)
    checked('host', 'agree', 'east', proposal, '--refuse', *WAIT)
    assert 'east (refuses)' in run('rotate', *second, '--timeout', '2')[2]
    for name in OWNERS:
        agree(name, proposal)
    checked('rotate', *second, '--until', 'publish', *WAIT)
    carried_out(*words, key('first'), '-o', 'first')
    fails(1, 'the change was NOT made', 'rotate', *second, '--timeout', '3')


def hand_over(component, old, new):
    checked('deploy', 'north', '--component', component, '--take-over', '--key', f'{new}.key', '-o', f'{component}.deployment')
    checked('handover', 'north', component, '--to', f'{component}.deployment', '--key', f'{old}.key', *WAIT)


def handover():
    """after a handover the new operator proposes, and the former one cannot even finish what the owners had agreed to"""
    words = 'north', '--component', 'pledges', '--admit', keys['writer']
    former = *words, '--key', 'south.key', '-o', 'september'
    proposal = propose(*former)
    for name in OWNERS:
        agree(name, proposal)
    hand_over('pledges', 'south', 'north')
    for name in OWNERS:
        says(name, f'{proposal[:16]}: not done: the operator of pledges is')
    fails(1, 'the change was NOT made', 'rotate', *former, '--timeout', '3')
    fails(2, 'no --key is that of its `operator`', 'rotate', *words, '--key', 'south.key', '-o', 'october')
    _, shown = carried_out(*words, '--key', 'north.key', '-o', 'october')
    assert f'Its operator {keys["north"]} proposes' in shown and 'CHANGED' not in shown, shown
    assert pledge('writer', 1)[0] == 0

    checked('deploy', 'north', '--component', 'atlas', '--take-over', '--key', 'writer.key', '-o', 'unlisted.deployment')
    assert f'--admit {keys["writer"]}' in run('handover', 'north', 'atlas', '--to', 'unlisted.deployment', '--key', 'north.key', '--message')[2]
    for module in 'atlas', 'chronicle':
        hand_over(module, 'north', 'south')
    checked('handshake', 'north', '-o', 'handed')
    words = 'handed', '--add', organism('currents'), '--window', '0', '--force', '-o', 'november'
    fails(2, 'no --key is that of its `operator`', 'rotate', *words, '--key', 'north.key')
    assert 'CHANGE' not in carried_out(*words, '--key', 'south.key')[1]
    card = 'atlas', 'publish', 'november/handshake', '--member', 'pledges', *WAIT
    fails(1, "not this member's operator", *card, '--key', 'south.key')
    checked(*card, '--key', 'north.key')


with tempfile.TemporaryDirectory(prefix='propose-') as scratch:
    os.chdir(scratch)
    os.environ['HOME'] = scratch
    try:
        failed = play((founding, lost_folder, withdrawn, admit, add, cards, remove, catch_up, exclude, competing, handover), go_on=False)
        for owner in nodes if failed else ():
            print(owner, Path(f'{owner}.log').read_text(encoding='utf-8')[-2500:], file=sys.stderr)
    finally:
        for running in list(nodes):
            kill(running)
sys.exit(1 if failed else 0)
