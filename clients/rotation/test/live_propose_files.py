"""Proposals of hand-written files: new tickets, a host that leaves, terms that nobody may agree to, and the end."""
import json
import re
import shutil
from pathlib import Path

from live_bed import checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, member
from tap import until


class Gated(Harbour):
    def __init__(self, size):
        super().__init__(size)
        edit('0.toml', '0.toml', ('[chronicle]\ninstance = "c"\n' + self.committee, ''))

    def start(self):
        for host in self.hosts:
            host.configure(['{ file = "../../log.toml" }', '{ file = "../../0.toml", component = "atlas" }',
                            '{ file = "../../0.toml", component = "ticket_issuer" }'])
            host.start('--found')
        checked('committee', '0.toml', '--wait', *WAIT)


def propose(*words):
    status, out, err = run(*words, '--timeout', '2')
    assert status == 3, (out, err)
    return re.search('host agree NODE ([0-9a-f]{64})', out)[1]


def agree(host, proposal):
    return checked('host', 'agree', str(host.folder), proposal, '--yes', *WAIT)


def warnings(h):
    """an owner sees that data is lost, that a host is dropped, and how the ACL changes"""
    edit('log.toml', 'closed.toml', ('acl = []', f'acl = [{{ require = "peers", peers = ["{key("writer")}"] }}]'),
         (f', "{h.hosts[2].address}"', ''))
    proposal = propose('rotate', 'log.toml', 'closed.toml', '--propose', '--empty', '--key', 'operator.key', '-o', 'closed')
    shown = checked('host', 'agree', str(h.hosts[0].folder), proposal, '--list')
    assert 'its data is LOST' in shown and 'NO LONGER a host' in shown and 'its ACL gains' in shown, shown


def swapped_member(h):
    """an owner sees that the coalition's new file lists a member with another file and operator"""
    edit('closed.toml', 'theirs.toml', (h.head, f'schema_version = 1\noperator = "{key("other")}"\n'))
    edit('0.toml', 'swapped.toml', ('log.toml', 'theirs.toml'), ('"harbour"', '"harbour-2"'))
    proposal = propose('rotate', '0.toml', 'swapped.toml', '--propose', '--key', 'operator.key', '-o', 'swapped')
    shown = checked('host', 'agree', str(h.hosts[0].folder), proposal, '--list')
    assert 'log is listed with ANOTHER file' in shown and 'log is listed with ANOTHER operator' in shown, shown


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
    assert not list(leaves.folder.glob('releases/proposal-*/tickets')) and not list(other.folder.glob('releases/proposal-*'))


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


main((warnings, swapped_member, false_operator, false_date, tickets, end), 3, Gated)
