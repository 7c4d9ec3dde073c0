"""A bridge and a feed in an emulated guest, with keys that are sealed to its image: interop_sealed.py PROGRAM.

One guest runs both, because a boot is costly. Speaks TAP.
"""
import re
import secrets
import shutil
import sys
import tempfile
from pathlib import Path

from bridge_bed import Site, isolate
from cloud.machine import GATEWAY
from cloud.server import Cloud
from exchange_replay import Exchange
from frame import write
from guest_bed import BOOT_PATIENCE, Guest, build, inside, missing
from live_bed import PROGRAM, ask, checked, run
from node_bed import Node, subfolder, toml_lines
from oracle_bed import content_file
from sealing_bed import image_signer
from service_bed import stored_bytes
from tap import free_port, play, skip_all, until

WAIT = '--timeout', str(int(BOOT_PATIENCE))
# The host supplies the organisms' files, so the image checks their content. Otherwise it could have the key sent to itself.
# A refused node is tried again with the feed alone, so that one boot shows what each service does without its key.
START = '''cd /etc/node
pinned() {{ coalition organism "/run/input/$1.toml" | grep -qx "mr_config_id  *$2"; }}
pinned diverted {feed} || echo "another content is refused"
pinned feed {feed} && pinned bridge {bridge} || exit 1
coalition host start --unsupervised --found node.toml || exec coalition host start --unsupervised --found feed-alone.toml
'''


def content_of(file):
    return re.search(r'mr_config_id +(\w+)', checked('organism', file))[1]


class Shop(Site):
    def open(self):
        self.emulator, self.port, self.token = str(self.folder / 'emulator'), free_port(), secrets.token_hex(16)
        self.given, self.etc = (Path(subfolder(self.folder, name)) for name in ('input', 'etc'))
        self.attest = '--attest', f'{self.emulator}/attest.toml'
        ask('emulator', self.emulator)
        ask('key', 'new', self.given / 'host.key')
        self.signer = self.enter_context(image_signer(subfolder(self.folder, 'signer'), self.emulator, GATEWAY))
        self.cloud, self.vendor = self.enter_context(Cloud()), self.enter_context(Exchange())
        self.start_market()
        self.write_node()
        self.genuine = self.build('genuine', '1')
        plain = {'token': Path(write(self.folder, 'token', self.token + '\n')), 'login': self.folder / 'aws.login', 'secret': self.home / 'bridge.secret'}
        seed = plain['secret'].read_bytes()
        self.secrets = [seed, *map(str.encode, (seed.hex(), self.token, *self.cloud.secrets))]
        for name, path in plain.items():
            checked('seal', path, '--signer', self.signer.file, '--to', self.genuine.dir, '-o', self.given / f'{name}.sealed')
            path.unlink()

    def start_market(self):
        node = Node(self.folder, 'compute')
        node.keys['listen'] = node.listen.replace('127.0.0.1', GATEWAY)
        self.market = Path(self.bridge(inside(self.cloud.backend('aws', self.folder)))[0])
        self.market.write_text(self.market.read_text() + toml_lines(committee=[f'{node.peer}@{node.keys["listen"]}']))
        self.enter_context(node.running([str(self.market)], '--found', component='compute'))

    def feed_file(self, name='feed', keys='', path=''):
        return content_file(self.given, name, 'feed', keys, **self.vendor.page(path, credential='vendor', keep_body=True))

    def write_node(self):
        """All that decides where the keys go is in the image."""
        shutil.copy(self.signer.file, self.etc)
        write(self.etc, 'market.toml', self.market.read_text().replace('"bridge.toml"', '"/run/input/bridge.toml"'))
        write(self.etc, 'bridge.settings.toml', (self.home / 'bridge.settings.toml').read_text()
              .replace('bridge.secret', '/run/input/secret.sealed').replace(str(self.folder / 'aws.login'), '/run/input/login.sealed'))
        feed = dict(file='/run/input/feed.toml', settings=dict(resolve={self.vendor.address: inside(self.vendor.address)},
                                                               headers={'vendor': {'X-Api-Key': 'file:/run/input/token.sealed'}}))
        bridge = dict(file='/run/input/bridge.toml', settings='bridge.settings.toml')
        for name, components in ('node', [feed, bridge]), ('feed-alone', [feed]):
            write(self.etc, f'{name}.toml', toml_lines(
                key='derived:node', dir=f'/run/{name}', listen=f'0.0.0.0:{self.port}', advertise=f'127.0.0.1:{self.port}', coalition='market.toml',
                attest=dict(source='configfs-tsm'), sealing=dict(signer='images.toml', signer_key=self.signer.public, host_key='/run/input/host.key'),
                components=components))
        Path(self.feed_file(path='elsewhere')).rename(self.given / 'diverted.toml')
        write(self.etc, 'start', START.format(feed=content_of(self.feed_file()), bridge=content_of(self.home / 'bridge.toml')))

    def build(self, name, byte):
        write(self.etc, 'byte', byte)
        return build(self.folder, ['sh', '/etc/node/start'], {'/etc/node': self.etc}, name, programs=['coalition', 'grep', 'ssh', 'mktemp', 'rm'])

    def boot(self, image):
        """Puts the image's node on both rosters. An emulator that quotes its registers saves a boot for the peer id."""
        twin = shutil.copytree(self.emulator, image.dir + '-twin')
        ask('emulator', twin, *(w for k, v in image.pins.items() for w in ('--' + k.replace('_', '-'), v)))
        peer = ask('seal', 'derive', '--signer', self.signer.file, '--signer-key', self.signer.public, '--label', 'node', '--key', self.given / 'host.key',
                   '--attest', twin + '/attest.toml', *WAIT)['peer']
        committee, bridge = toml_lines(committee=[f'{peer}@127.0.0.1:{self.port}']), self.home / 'bridge.toml'
        self.feed = self.feed_file(keys=committee + toml_lines(public='write', acl=[dict(require='peer-tdx', **self.genuine.pins)]))
        bridge.write_text(re.sub(r'(?m)^committee = .*\n', committee, bridge.read_text()))
        shutil.copy(bridge, self.given)
        return self.enter_context(Guest(image, emulator=self.emulator, input=self.given, forward=[self.port], more=['--outgoing']))

    def read_feed(self):
        return run('get', self.feed, '-c', 'feed', '--stream', 'records', '--oldest', '-n', '1', '--json', *self.attest, *WAIT, timeout=BOOT_PATIENCE)


def other_image(s):
    """an image with one other byte opens no key, reaches neither server, and is refused by the feed's consumer"""
    s.open()
    with s.boot(s.build('altered', '2')) as guest:
        for name in 'secret', 'token':
            assert 'sealed to another image' in guest.wait_for(f'{name}.sealed')
        status, _, err = s.read_feed()
        assert status == 1 and 'rtmr2' in err, (status, err)
    s.printed = guest.output
    assert not s.cloud.calls and not hasattr(s.vendor, 'last_headers')


def feed(s):
    """the feed shows its sealed key to the vendor, and a consumer admits it by its measurements"""
    s.guest = s.boot(s.genuine)
    s.guest.wait_for('another content is refused')
    s.guest.wait_for('source 0 is fresh')
    status, out, err = s.read_feed()
    assert status == 0 and b'price'.hex() in out, (out, err)
    assert s.vendor.last_headers['X-Api-Key'] == s.token


def bridge(s):
    """the bridge orders a machine with its sealed login, and the requester logs in"""
    until(lambda: 'eu-central-1' in checked('compute', 'list', s.market, 'providers'), 'a card', BOOT_PATIENCE)
    status, out, err = run('compute', 'shell', s.market, '--workload', s.workload(s.image(), region='eu-central-1'), '--for', '20m',
                           '-c', 'echo in', timeout=BOOT_PATIENCE)
    assert status == 0 and out.split()[-1] == 'in' and len(s.cloud.apis['aws'].instances) == 1, (out, err)


def hidden(s):
    """no key is in the host's files, in what the guests printed, or in the node's status"""
    shown = checked('status', s.market, '--json') + checked('status', s.feed, '--json')
    s.guest.stop()
    shown = (shown + s.printed + s.guest.output).encode() + stored_bytes(s.folder)
    assert b'token.sealed' in shown and not any(secret in shown for secret in s.secrets)


CASES = other_image, feed, bridge, hidden
if why := isolate(PROGRAM) or missing():
    skip_all(CASES, why)
with tempfile.TemporaryDirectory(prefix='coalition-sealed-') as folder, Shop(folder, PROGRAM) as shop:
    if play(CASES, shop, go_on=False):
        sys.exit(1)  # within the block, so that the guest's output is shown
