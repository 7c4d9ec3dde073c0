"""A rotation to a new TDX image, on three hosts with emulated quotes.

The cases build on each other, and follow docs/how-to/maintenance.md.
"""
import shutil

from live_bed import checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, rotation
from tap import until

IMAGES = {'old': '1' * 96, 'new': '2' * 96}
CHANGED = 'under other attestation requirements'


def acl(*images):
    pins = ', '.join(f'{{ mr_td = "{IMAGES[image]}" }}' for image in images)
    return f'acl = [{{ require = "tdx-in", set = [{pins}] }}, {{ require = "peer-tdx-in", set = [{pins}] }}]'


def client(image):
    return '--key', 'writer.key', '--attest', f'{image}/attest.toml', *WAIT


class Guests(Harbour):
    def start(self):
        key('writer')
        checked('emulator', 'old', '--mr-td', IMAGES['old'])
        shutil.copytree('old', 'new')
        checked('emulator', 'new', '--mr-td', IMAGES['new'])
        edit(self.organism('berths'), 'old.toml', ('"all"', '"majority"'), ('acl = []', acl('old')),
             ('"stream"', '"map"'), ('"u64"', '"str>str"'))
        edit('old.toml', 'both.toml', (acl('old'), acl('old', 'new')))
        edit('old.toml', 'new.toml', (acl('old'), acl('new')))
        for host in self.hosts:
            self.boot(host, 'old', '--found')
        checked('committee', 'old.toml', '--wait', *WAIT)
        checked('put', 'old.toml', '7', 'Albatross', *client('old'))

    @staticmethod
    def boot(host, image, *options):
        if host.process:
            host.stop()
        host.configure(['{ file = "../../old.toml" }'], f'[attest]\nsource = "emulator"\nemulator = "../../{image}"\n'
                       'root = "../../old/root.pem"\ncollateral = "../../old/collateral"\n')
        host.start(*options)


def retire(h, old, new, *more):
    return ('retire', old, 'berths', '--reason', 'rotation', '--to', f'{new}:berths', '--keep-state',
            *(f'--key={host.folder}/node.key' for host in h.hosts), *more)


def carry(h, old, new):
    args = rotation(old, new)
    checked(*args, '--until', 'drain')
    checked(*retire(h, old, new, *WAIT))
    assert 'the rotation is complete' in checked(*args)


def in_one_step(h):
    """nothing is retired while no host runs the new image"""
    edit('new.toml', 'early.toml', ('acl = [', 'acl = [{ require = "readers" }, '))
    until(lambda: 'matches none of the 1 measurements' in (said := run(*rotation('old.toml', 'early.toml', '--timeout', '2'))).err
          and said.status == 3, 'the rotation to name the clause')
    fails(3, 'and 2 must be', *retire(h, 'old.toml', 'early.toml', '--timeout', '1'))
    checked('put', 'old.toml', '8', 'Petrel', *client('old'))
    for host in h.hosts:
        shutil.rmtree(host.folder / 'releases/to-early')


def both_images(h):
    """the data moves to a deployment that admits both images, and the old file does not follow"""
    carry(h, 'old.toml', 'both.toml')
    assert checked('get', 'both.toml', '8', *client('old')).strip() == 'Petrel'
    for words in ('put', 'old.toml', '9', 'secret'), ('get', 'old.toml', '7'), ('get', 'old.toml'):
        fails(1, CHANGED, *words, *client('old'))
    assert 'secret' not in checked('get', 'both.toml', *client('old'))


def restart(h):
    """hosts restart with the new image one by one; the old one is not dropped before a quorum has"""
    h.boot(h.hosts[0], 'new')
    checked('committee', 'both.toml', '--wait', *WAIT)
    fails(3, '0 members are ready', *rotation('both.toml', 'new.toml', '--timeout', '3'))
    checked('put', 'both.toml', '9', 'Skua', *client('old'))
    h.boot(h.hosts[1], 'new')
    checked('committee', 'both.toml', '--wait', *WAIT)


def only_the_new(h):
    """the old image is refused, as a writer and as a host; the file with both images follows"""
    carry(h, 'both.toml', 'new.toml')
    checked('put', 'both.toml', '10', 'Tern', *client('new'))
    fails(1, 'matches none of the 1 measurements', 'put', 'new.toml', '11', 'Gull', *client('old'))
    fails(1, 'matches none of the 1 measurements', 'put', 'both.toml', '11', 'Gull', *client('old'))
    assert run('committee', 'new.toml', '--timeout', '1').status != 0
    fails(1, CHANGED, 'get', 'old.toml', '10', *client('new'))


def late_host(h):
    """the last host gets its vote once it runs the new image"""
    h.boot(h.hosts[2], 'new')
    checked('committee', 'new.toml', '--wait', *WAIT)
    h.hosts[0].stop()
    assert [checked('get', 'new.toml', berth, *client('new')).strip() for berth in ('7', '9', '10')] == ['Albatross', 'Skua', 'Tern']
    checked('put', 'new.toml', '11', 'Gull', *client('new'))
    h.hosts[0].start()
    checked('committee', 'new.toml', '--wait', *WAIT)


def trusted_operator(h):
    """without majority trust, a client does not follow the data to a deployment without attestation either"""
    edit('new.toml', 'plain.toml', ('"berths"', '"quays"'), ('"majority"', '"all"'), (acl('new'), 'acl = []'))
    edit('plain.toml', 'attested.toml', ('acl = []', f'acl = [{{ require = "tdx", mr_td = "{IMAGES["new"]}" }}]'))
    for host in h.hosts:
        host.stop()
        edit(host.folder / 'node.toml', host.folder / 'node.toml', ('components = [', 'components = [{ file = "../../attested.toml" }, '))
        host.start('--found')
    checked('put', 'attested.toml', '7', 'Albatross', *client('new'))
    checked(*rotation('attested.toml', 'plain.toml'))
    fails(1, CHANGED, 'put', 'attested.toml', '9', 'secret', *client('new'))
    fails(1, CHANGED, 'get', 'attested.toml', '7', *client('new'))
    assert checked('get', 'plain.toml', '7', *WAIT).strip() == 'Albatross'


main([in_one_step, both_images, restart, only_the_new, late_host, trusted_operator], size=3, bed=Guests)
