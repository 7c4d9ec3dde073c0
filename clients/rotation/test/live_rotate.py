"""What `rotate` refuses and waits for, and the rotations that the year does not have; on one node."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from live_bed import PROGRAM, ask, checked, run
from rotation_bed import WAIT, Host, edit, entries, fails, key, main, member, rotation
from tap import until


def kinds(old, new):
    return [r['kind'] for r in ask('diff', old, new)['rotations']]


def mistakes(h):
    """a dry run and a mistake change nothing"""
    args = rotation('0.toml', edit('0.toml', 'x.toml', ('"one"', '"two"')))
    before = sorted(os.listdir()), Path('x.toml').read_text()
    assert 'atlas, chronicle' in checked(*args, '--dry-run')
    assert before == (sorted(os.listdir()), Path('x.toml').read_text())
    stranger = key('stranger')
    Path('stranger.key').write_bytes(Path('stranger.key').read_bytes().replace(b'\n', b'\r\n'))
    fails(2, 'only member of atlas', 'atlas', 'list', '0.toml', '--key', 'hosts/0/node.key')
    fails(2, 'role of exactly one', 'atlas', 'get', '0.toml', 'nobody')
    fails(2, 'no --key is that of', 'rotate', '0.toml', 'x.toml', '--key', 'stranger.key', '-o', 'to-x')
    fails(2, 'a majority', *args, '--issuer-key', 'stranger.key')
    fails(2, '0 departing members', *args, '--retire', 'log')
    fails(2, 'like 90s', *args, '--grace', '7')
    fails(2, 'not a ticket', *args, '--reissue', '0.toml')
    fails(2, 'two coalition files', *rotation('0.toml', 'log.toml'))
    fails(1, '`name`', *rotation('0.toml', edit('0.toml', 'y.toml', (h.hosts[0].peer, stranger))))
    assert not entries('0.toml')


def ticket_root(h):
    """a member's new ticket root is announced, and is put on its card"""
    old, new = (edit('0.toml', f'root-{d}.toml', ('config', f'ticket_root = "{d * 64}"\nconfig')) for d in 'ab')
    assert kinds(old, new) == ['member-ticket-root-changed']
    assert ask('diff', old, new)['advise'][0].startswith('ticket holders of organism log')
    span = f'[[span.organism]]\nrole = "log"\nstable_id = "{ask("organism", "log.toml")["stable_id"]}"\n[[surface]]'
    above = member('above', edit('log.toml', 'above.toml', ('[[surface]]', span)))
    spanned = [edit(file, 'span-' + file, ('[atlas]', above + '[atlas]')) for file in (old, new)]
    assert ask('diff', *spanned)['advise'][1].startswith('the operator of organism above')
    checked(*rotation(old, new))
    assert f'from {"a" * 64} to {"b" * 64}' in entries(new)[-1]['value']['text']
    assert ask('atlas', 'list', new)['cards'][0]['ticket_root'] == 'b' * 64


def measurements(h):
    """an organism moves to a new TDX image on another host, with both images announced and running"""
    images = ['1' * 96, '2' * 96]
    for i, image in enumerate(images):
        if i:
            shutil.copytree('tdx-0', 'tdx-1')
        checked('emulator', f'tdx-{i}', '--mr-td', image)
        host = Host(f'guest-{i}')
        h.hosts.append(host)
        host.configure([], f'[attest]\nsource = "emulator"\nemulator = "../../tdx-{i}"\n'
                           'root = "../../tdx-0/root.pem"\ncollateral = "../../tdx-0/collateral"\n')
        host.start()
        edit('log.toml', f'image-{i}.toml', (h.hosts[0].address, host.address),
             ('acl = []', f'acl = [{{ require = "peer-tdx", mr_td = "{image}" }}]'))
    both = edit('image-0.toml', 'both.toml', (f'"peer-tdx", mr_td = "{images[0]}"',
                f'"peer-tdx-in", set = [{{ mr_td = "{images[0]}" }}, {{ mr_td = "{images[1]}" }}]'))
    assert 'measurements-added' in kinds('image-0.toml', both) and 'measurements-removed' in kinds(both, 'image-1.toml')
    checked(*rotation('log.toml', 'image-0.toml', '--empty'))
    args = rotation('image-0.toml', 'image-1.toml', '--coalition', '0.toml', '--empty')
    checked(*args, '--until', 'publish')
    assert f'{images[0]} to {images[1]}' in entries('0.toml')[-1]['value']['text']
    append = ('log', 'stream', 'lines', 'append', '7', '--attest', 'tdx-0/attest.toml')
    checked('collection', 'write', 'image-0.toml', *append)
    checked(*args)
    checked('collection', 'write', 'image-1.toml', *append)
    assert ask('atlas', 'list', '0.toml')['cards'][0]['measurements']['mr_td'] == images[1]
    fails(1, 'retired before', *rotation('image-1.toml', 'log.toml', '--empty'))


def second_seal(h):
    """a folder belongs to one rotation, and a sealed log to one successor unless that is abandoned; offline signers"""
    checked(*rotation('0.toml', 'x.toml', '--until', 'seal'))
    h.args = rotation('0.toml', edit('0.toml', '1.toml', ('[atlas]', member('second', h.organism('second')) + '[atlas]')),
                      '--issuer-key', 'hosts/0/node.key')
    fails(2, 'belongs to another rotation', *h.args, '-o', 'to-x')
    fails(1, '--supersede', *h.args)
    guest = key('guest')
    old = ask('tickets', 'issue', '0.toml', '--key', 'hosts/0/node.key', '--sub', guest, '--aud', 'atlas', '--scope', 'read',
              '-o', 'guest.ticket')['claims']
    checked(*h.args, '--supersede', '--reissue', 'guest.ticket', '--until', 'tickets')
    new = ask('tickets', 'show', next(Path('to-1/tickets', guest).iterdir()), '--issuer', '1.toml')['claims']
    assert (new['scope'], new['exp']) == ('read', old['exp'])
    assert new['aud'] == ask('freeze', '1.toml')['modules']['atlas']['module_root']


def cut_copy(h):
    """a node does not start from a copy that is cut short"""
    fails(1, '--deliver failed', *h.args, '--deliver', 'cp -r "$1" cut; truncate -s -9 cut/coalition.toml; false')
    os.rename('cut', 'hosts/0/releases/to-1')
    until(lambda: 'coalition.toml is incomplete' in h.hosts[0].log(), 'a warning')
    Path('hosts/0/releases/release.json').touch()
    until(lambda: 'not the files in it' in h.hosts[0].log(), 'a warning of loose files')


def go_ahead(h):
    """at the seal, `watch` says how to tell that the new committees run"""
    fails(1, 'once `coalition committee NEW --wait` succeeds', 'watch', '0.toml', '--once', *WAIT)
    fails(3, 'no member', 'committee', '1.toml')
    checked(*h.args, '--until', 'publish')
    checked('committee', '1.toml', '--wait', *WAIT)


def founds_once(h):
    """a host that never got the later copies of a release does not found again when its data is lost"""
    host = Host('forgotten')
    h.hosts.append(host)
    old = edit(h.organism('once'), 'once.toml', (h.hosts[0].address, host.address),
               ('"stream"', '"map"'), ('"u64"', '"u64>u64"'))
    new = edit(old, 'twice.toml', ('acl = []', 'acl = [{ require = "readers" }]'))
    host.configure(['{ file = "../../once.toml" }'])
    host.start('--found')
    releases = host.folder / 'releases'
    assert 'this last copy' in checked(*rotation(old, new, '--empty', '--grace', '0', '--deliver',
                                                 f'test -e {releases}/$1 || cp -r $1 {releases}'))
    assert 'Founding' in (releases / 'to-twice/release.json').read_text()
    until(lambda: list(releases.glob('.founded-*')), 'the mark')
    checked('retire', new, 'once', '--reason', 'emergency', '--key', 'operator.key', *WAIT)
    fails(1, 'ask its operator', 'get', new, '1', *WAIT)
    host.stop()
    shutil.rmtree(host.folder / 'state')
    host.start()
    until(lambda: host.log().count('no state on this disk') == 2, 'both deployments to wait')


def drain(h):
    """the cutover waits for the window and for the last reader; what was written meanwhile is kept"""
    fails(3, 'open for another 14d', *h.args, '--window', '14d')
    fails(3, 'open for another 14d', *(word for word in h.args if word not in ('--window', '0')))
    reader = subprocess.Popen([PROGRAM, 'atlas', 'watch', '0.toml'], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    h.others.append(reader)
    assert reader.stdout.readline()
    fails(3, 'drain: ', *h.args, '--timeout', '1')
    log = ask('organism', 'log.toml')['stable_id']
    checked('atlas', 'publish', '0.toml', '--member', 'log', '--key', 'operator.key', '--hint', 'late')
    checked('chronicle', 'append', '0.toml', 'other:note', 'late', '--key', 'stranger.key')
    checked(*h.args, '--force')
    fails(1, 'atlas: epoch 1, retired', 'committee', '0.toml', '--wait', *WAIT)
    assert 'retired, replacement atlas' in reader.stdout.read()
    assert ask('atlas', 'get', '1.toml', log)['endpoint_hints'] == ['late']
    assert entries('0.toml', '--from', 'to-1.chronicle')[-1]['value'] == 'late'


def retire(h):
    """`retire` records the marker once, in the Chronicle and on the card"""
    for _ in range(2):
        checked('retire', '1.toml', 'second', '--reason', 'operator-exit', '--key', 'operator.key')
    recorded, = [e['value'] for e in entries('1.toml') if e['kind'] == 'OrganismRetired']
    replayed, = [r for r in ask('replay', 'hosts/0')['replays'] if r['component'] == 'second']
    assert recorded['marker']['commit'] == replayed['surfaces'][0]['commit']
    assert ask('atlas', 'get', '1.toml', recorded['component']['stable_id'])['status'] == 'Retired'


def emergency(h):
    """an emergency marker ends reads and writes at once, and a leaked key cannot name a successor afterwards"""
    host = Host('leaky')
    h.hosts.append(host)
    edit(h.organism('leaky'), 'leaky.toml', (h.hosts[0].address, host.address))
    host.configure(['{ file = "../../leaky.toml" }'])
    host.start('--found')
    append = ('collection', 'write', 'leaky.toml', 'leaky', 'stream', 'lines', 'append', '7', *WAIT)
    marker = ('retire', 'leaky.toml', 'leaky', '--reason', 'emergency')
    checked(*append)
    assert ask(*marker, '--key', 'operator.key', *WAIT)['changed']
    fails(1, 'retired', *append)
    fails(1, 'retired', *marker, '--to', 'log.toml:log', '--key', 'hosts/leaky/node.key', *WAIT)
    fails(1, 'retired', 'get', 'leaky.toml', '-c', 'leaky', '--stream', 'lines', *WAIT)
    state = ask('status', '--node', host.address)['nodes'][0]['components'][0]['retired']
    assert state['in_effect'] and (state['marker']['reason'], state['marker']['replacement']) == ('Emergency', None)


def rival(h):
    """a rotation fails if the marker names another successor, at its first step or at the cutover"""
    host = Host('contested')
    h.hosts.append(host)
    old = edit(h.organism('contested'), 'contested.toml', (h.hosts[0].address, host.address))
    host.configure(['{ file = "../../contested.toml" }'])
    host.start('--found')
    checked('committee', old, '--wait', *WAIT)

    def admitting(name):
        new = edit(old, f'{name}.toml', ('acl = []', f'acl = [{{ require = "peers", peers = ["{host.peer}", "{key(name)}"] }}]'))
        return rotation(old, new, '--empty', '--deliver', 'cp -r "$1" hosts/contested/releases')

    winner, slow, late = map(admitting, ('winner', 'slow', 'late'))
    checked(*slow, '--until', 'publish')
    checked(*winner)
    status, out, err = run(*slow)
    assert status == 1 and 'another rotation has replaced' in err, err
    advice = re.search('coalition (retire .*) KEY', out + err)
    assert advice, out + err
    checked(*advice[1].split(), 'operator.key', *WAIT)
    running = [c['deployment'] for c in ask('status', '--node', host.address)['nodes'][0]['components'] if not c.get('retired')]
    assert running == [ask('organism', 'winner.toml')['organism_id']], running
    fails(1, 'another rotation has replaced', *late)
    assert not (host.folder / 'releases/to-late').exists()


def stale_end(_):
    """a coalition is not reported as ended from a file that a rotation has replaced"""
    fails(1, 'another rotation has replaced', *rotation('0.toml', '--end', '-o', 'stale-end', '--grace', '0'))


def end(h):
    """a coalition ends, its Chronicle last of all, also if the last step is taken twice"""
    args = rotation('1.toml', '--end', '-o', 'end', '--grace', '0')
    checked(*args, '--until', 'retire')
    journal = Path('end/journal.json').read_text()
    for _ in range(2):
        Path('end/journal.json').write_text(journal)
        checked(*args)
    assert [e['kind'] for e in entries('1.toml', '--from', 'end.chronicle')[-2:]] == ['CoalitionRetired', 'ModuleRetired']
    fails(1, 'retired', 'chronicle', 'append', '1.toml', 'advisory', 'late', '--key', 'operator.key')


main([mistakes, ticket_root, measurements, second_seal, cut_copy, go_ahead, founds_once, drain, retire, emergency, stale_end, rival, end], size=1)
