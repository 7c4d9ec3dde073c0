"""A node has more components than its status has room for."""
import json
from pathlib import Path

from changing_bed import own_status
from live_bed import checked, run
from rotation_bed import WAIT, Harbour, fails, main, member, rotation

NODE = 'hosts/0'
NAMES = [f'log-{i}' for i in range(8)]
SURFACES = ''.join(f'[[surface]]\nkind = "stream"\nname = "lines-{i}"\nlayout = "u64"\n' for i in range(60))


class Wide(Harbour):
    """Surfaces make a status large sooner than rotations would."""

    def generation(self, n, names=NAMES):
        acl = ', '.join(['{ require = "readers" }'] * n)
        for name in names:
            Path(f'{name}.{n}.toml').write_text(f'{self.head}kind = "organism"\nname = "{name}"\nacl = [{acl}]\n{self.committee}{SURFACES}')
        members = ''.join(member(name, f'{name}.{n}.toml') for name in names)
        Path(f'{n}.toml').write_text(f'{self.head}instance_name = "harbour"\n{members}[chronicle]\ninstance = "{n}"\n{self.committee}')
        return f'{n}.toml'

    def start(self):
        self.generation(0)
        self.hosts[0].configure([*(f'{{ file = "../../{name}.0.toml" }}' for name in NAMES), '{ file = "../../0.toml", component = "chronicle" }'])
        self.hosts[0].start('--found')
        checked('committee', '0.toml', '--wait', *WAIT)


def rotated(h):
    """rotations go on, and only retired copies are summarised"""
    for n in range(6):
        checked(*rotation(f'{n}.toml', h.generation(n + 1), '--empty', '--grace', '0'))
    components = own_status(NODE)['components']
    assert len(components) == 7 * (len(NAMES) + 1)
    summaries = [c for c in components if c.get('summary')]
    assert summaries and all(c['retired']['in_effect'] for c in summaries)
    print(f'# {len(summaries)} summaries of about {len(json.dumps(summaries[0], separators=(",", ":")))} bytes')
    assert all(len(c['surfaces']) >= 60 for c in components if c['retired'] is None and c['component'] != 'chronicle')


def examined(h):
    """commands find the node healthy, and say of its first file that it is retired"""
    assert 'every committee is healthy' in checked('doctor', NODE, *WAIT)
    assert 'retired' not in checked('status', NODE, *WAIT)
    assert checked('committee', NODE, *WAIT).count('every member votes') == len(NAMES) + 1
    first = json.loads(run('status', '0.toml', '--json', *WAIT).out)['spanned']
    assert len(first) == len(NAMES) + 1 and all(c.get('retired') for c in first), first
    assert not any('leader' in c['why'] for c in first), first
    assert 'details do not fit' in checked('status', NODE, '--verbose', *WAIT)


def overflowed(h):
    """if running components overflow the status, a rotation gives that as its reason"""
    new = h.generation(7, [f'log-{i}' for i in range(48)])
    fails(3, 'its status exceeds 1 MiB', *rotation('6.toml', new, '--empty'))


main([rotated, examined, overflowed], 1, Wide)
