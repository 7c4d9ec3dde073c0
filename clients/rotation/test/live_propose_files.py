"""Proposals of hand-written files: new tickets, a host that leaves, terms that nobody may agree to, and the end."""
import json
import re
import shutil
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import DELIVER, WAIT, Harbour, edit, fails, key, main, member
from tap import until


class Gated(Harbour):
    def __init__(self, size):
        super().__init__(size)
        edit('0.toml', '0.toml', ('[chronicle]\ninstance = "c"\n' + self.committee, ''))

        self.organism('notes')

    def start(self):
        for host in self.hosts:
            host.configure(['{ file = "../../log.toml" }', '{ file = "../../notes.toml" }', '{ file = "../../0.toml", component = "atlas" }',
                            '{ file = "../../0.toml", component = "ticket_issuer" }'])
            host.start('--found')
        for file in '0.toml', 'notes.toml':
            checked('committee', file, '--wait', *WAIT)


def propose(*words):
    status, out, err = run(*words, '--timeout', '2')
    assert status == 3, (out, err)
    return re.search('host agree NODE ([0-9a-f]{64})', out)[1]


def agree(host, proposal):
    return checked('host', 'agree', str(host.folder), proposal, '--yes', *WAIT)


def listed(h, old, new, *more):
    """What an owner is shown of a new proposal."""
    proposal = propose('rotate', old, new, '--propose', '--key', 'operator.key', '-o', Path(new).stem, *more)
    return checked('host', 'agree', str(h.hosts[0].folder), proposal, '--list')


def closed(peer):
    return 'acl = []', f'acl = [{{ require = "peers", peers = ["{peer}"] }}]'


def warnings(h):
    """an owner sees that data is lost, that a host is dropped, and how the ACL changes"""
    edit('log.toml', 'closed.toml', ('acl = []', f'acl = [{{ require = "peers", peers = ["{key("writer")}"] }}]'),
         (f', "{h.hosts[2].address}"', ''))
    proposal = propose('rotate', 'log.toml', 'closed.toml', '--propose', '--empty', '--key', 'operator.key', '-o', 'closed')
    shown = checked('host', 'agree', str(h.hosts[0].folder), proposal, '--list')
    assert 'its data is LOST' in shown and 'NO LONGER a host' in shown and 'its ACL gains' in shown and 'who writes CHANGES to: only' in shown, shown


def swapped_member(h):
    """an owner sees that the coalition's new file lists a member with another file and operator"""
    edit('closed.toml', 'theirs.toml', (h.head, f'schema_version = 1\noperator = "{key("other")}"\n'))
    edit('0.toml', 'swapped.toml', ('log.toml', 'theirs.toml'), ('"harbour"', '"harbour-2"'))
    proposal = propose('rotate', '0.toml', 'swapped.toml', '--propose', '--key', 'operator.key', '-o', 'swapped')
    shown = checked('host', 'agree', str(h.hosts[0].folder), proposal, '--list')
    assert 'log is listed with ANOTHER file' in shown and 'log is listed with ANOTHER operator' in shown, shown
    assert 'log is listed with OTHER hosts' in shown, shown


def outside_ids(h):
    """an owner sees what no id covers: a late trust, retention, names, addresses, signers and a member's hosts"""
    thief = key('thief')
    contact = f'{thief}@127.0.0.1:{h.hosts[0].port}'
    edit('log.toml', 'quiet.toml', closed(thief), ('"all"', '"majority"'), ('acl = ', 'trust_since = 99\nretention = "1 commits"\n'
         f'peers = ["north={contact}", "{h.hosts[1].peer}@localhost:{h.hosts[1].port}"]\nacl = '))
    (h.hosts[0].folder / 'hosts').write_text(f'north={h.hosts[0].address}\n', encoding='utf-8')
    shown = listed(h, 'log.toml', 'quiet.toml', '--empty', '--grace', '5s')
    for part in ('trust: all until epoch 99', 'history CHANGES to: "1 commits"', f"{thief} the name north, which is ANOTHER host's",
                 'the address localhost:', 'readers is 5s'):
        assert part in shown, (part, shown)

    stolen = f'committee = ["{contact}"]\n'
    edit(h.organism('y'), 'y.toml', (h.committee, stolen), (h.head, f'schema_version = 1\noperator = "{thief}"\n'))
    edit('0.toml', 'signers.toml', ('"one"\n' + h.committee, '"one"\n' + stolen),
         ('[atlas]', member('x keeps its data', h.organism('x')) + member('y', 'y.toml') + '[atlas]'))
    shown = listed(h, '0.toml', 'signers.toml', '--issuer-key', 'thief.key')
    for part in (f'new root\n    hosts: {thief}', f'y is listed with these hosts\n    hosts: {thief}',
                 '"x keeps its data" starts', 'its [content]: none'):
        assert part in shown, (part, shown)


def false_plan(h):
    """an owner cannot agree to an old file that gives another plan, or to a new member with a running organism's stable id"""
    edit('log.toml', 'retyped.toml', ('"u64"', '"str"'))
    edit('retyped.toml', 'retyped-2.toml', closed(h.hosts[0].peer))
    assert 'cannot agree to it: its files lead to other deployments' in listed(h, 'retyped.toml', 'retyped-2.toml')
    edit('notes.toml', 'twin.toml', closed(h.hosts[0].peer))
    edit('0.toml', 'twins.toml', ('[atlas]', member('notes', 'twin.toml') + '[atlas]'))
    assert 'has the stable id of an organism that this node runs' in listed(h, '0.toml', 'twins.toml')


def removed_host(h):
    """a host that is removed after the consent does not come back, and the successor cannot be proposed with other hosts"""
    north, south, east = h.hosts
    words = 'rotate', 'notes.toml', 'twin.toml', '--propose', '--empty', '--key', 'operator.key', '-o', 'back', '--window', '0'
    proposal = propose(*words)
    for host in h.hosts:
        agree(host, proposal)
    checked(*words, '--until', 'check', *WAIT)
    agree(south, ask('host', 'remove', str(north.folder), east.peer, '--component', 'notes', '--yes')['hash'])
    checked(*words, '--until', 'drain', *WAIT)
    edit('twin.toml', 'pair.toml', (f', "{east.address}"', ''))
    assert 'already runs the new notes with other hosts' in listed(h, 'notes.toml', 'pair.toml', '--empty')
    assert 'the rotation is complete' in checked(*words, *WAIT)
    assert east.peer not in checked('committee', 'twin.toml', '--wait', *WAIT)


def second_start(h):
    """no rotation starts a deployment again that has data and no majority"""
    edit('log.toml', 'again.toml', closed(h.hosts[1].peer), (f', "{h.hosts[2].address}"', ''))
    words = 'rotate', 'log.toml', 'again.toml', '--empty', '--key', 'operator.key', '--deliver', DELIVER, '-o'
    checked(*words, 'first', '--until', 'deploy', *WAIT)
    h.hosts[1].stop()
    shutil.rmtree(h.hosts[1].folder / 'releases' / 'first')
    h.hosts[1].start()
    checked('committee', 'log.toml', '--wait', *WAIT)
    fails(3, 'has data from an earlier start', *words, 'second', '--until', 'check', '--timeout', '3')


def false_operator(h):
    """a member names itself as the operator in both files; the owner's own file says otherwise"""
    liar = h.hosts[2]
    edit('log.toml', 'mine.toml', (h.head, f'schema_version = 1\noperator = "{liar.peer}"\n'))
    edit('mine.toml', 'mine-2.toml', ('acl = []', f'acl = [{{ require = "peers", peers = ["{liar.peer}"] }}]'), (f', "{liar.address}"', ''))
    liar.stop()  # its key is in use here
    proposal = propose('rotate', 'mine.toml', 'mine-2.toml', '--propose', '--empty', '--key', f'{liar.folder}/node.key', '-o', 'mine')
    liar.start()
    fails(1, 'its proposer is not its `operator`', 'host', 'agree', str(h.hosts[0].folder), proposal, '--yes')


def false_date(h):
    """an owner cannot agree to a rotation that is dated in the future"""
    words = 'rotate', 'log.toml', 'closed.toml', '--empty', '--key', 'operator.key', '-o'
    checked(*words, 'plain', '--until', 'check', *WAIT)
    journal = json.loads(Path('plain/journal.json').read_text(encoding='utf-8'))
    shutil.copytree('closed', 'later', ignore=shutil.ignore_patterns('proposal.*'))
    Path('later/journal.json').write_text(json.dumps({**journal, 'steps_done': 0, 'started_ms': journal['started_ms'] + 3600000}), encoding='utf-8')
    fails(1, 'dated in the future', 'host', 'agree', str(h.hosts[0].folder), propose(*words, 'later', '--propose'), '--yes')


def tickets(h):
    """the new Atlas needs tickets and drops a host, whose signature the quorum needs"""
    stays, other, leaves = h.hosts
    edit('0.toml', '1.toml', ('[atlas]\ninstance = "a"\n' + h.committee, member('tides', h.organism('tides')).replace('config = "tides.toml"\n', '')
                              + '[atlas]\ninstance = "a"\nacl = [{ require = "own-issuer" }]\n'
                              + f'committee = {json.dumps([stays.address])}\n'))
    words = 'rotate', '0.toml', '1.toml', '--propose', '--key', 'operator.key', '-o', 'one', '--window', '0', '--force'
    proposal = propose(*words)
    assert 'The ticket issuer gets a new root' in agree(stays, proposal)
    agree(leaves, proposal)
    assert 'the rotation is complete' in checked(*words, *WAIT)
    assert len(list(stays.folder.glob('releases/proposal-*/tickets/*/*'))) == 1
    assert not list(leaves.folder.glob('releases/proposal-*/tickets')) and not list(other.folder.glob(f'releases/proposal-{proposal[:16]}/release.json'))


def end(h):
    """an organism ends by a proposal, but only with the agreed grace"""
    words = 'rotate', 'log.toml', '--end', '--propose', '--key', 'operator.key', '-o', 'end', '--window', '0'
    proposal = propose(*words)
    for host in h.hosts[:2]:
        assert 'ENDS without a successor' in agree(host, proposal)
    terms = Path('end/proposal.terms').read_bytes()
    Path('end/proposal.terms').write_bytes(terms[:-33] + b'\x01' + terms[-32:])  # the last byte of the grace
    fails(3, 'lacks the agreed grace', *words, '--timeout', '3')
    Path('end/proposal.terms').write_bytes(terms)
    assert 'the rotation is complete' in checked(*words, *WAIT)
    until(lambda: f'{proposal[:16]}: the rotation is complete' in h.hosts[0].log(), 'the proposal to end')


main((warnings, swapped_member, outside_ids, false_plan, removed_host, false_operator, false_date, tickets, second_start, end), 3, Gated)
