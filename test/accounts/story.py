"""Accounts on four hosts with majority trust, from the packed npm package.

  story.py PROGRAM MODULE node|chromium|firefox [module]

MODULE is the folder for tools/client-wasm; $CLIENT_MODULE names one that is built already. With `module`, the rules run as
WebAssembly. Each device has an origin, and so in a browser its own storage. It runs device.js, without a bundler or a driver."""
import concurrent.futures
import contextlib
import http.server
import json
import os
import queue
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

from build_bed import build, use_python
from check_page import browser
from hosts_bed import Hosts, ask, must, temporary_hosts
from package_bed import MODULE, TOOLS, output
from program import run
from stock import node_modules
from tap import PATIENCE, Missing, free_port, free_ports, note, play, until

HERE = Path(__file__).resolve().parent
PLATFORM, IS_MODULE = sys.argv[3], 'module' in sys.argv[4:]
IN_PAGE = PLATFORM != 'node'
ACLS = {'private': ('--admit-map', 'account_keys'), 'public': ('--admit', 'all', '--set', 'is_open = true')}
OPERATOR = '--key', 'operator.key', '--timeout', PATIENCE


class Handler(http.server.SimpleHTTPRequestHandler):
    server: 'Device'

    def do_POST(self) -> None:
        if result := json.loads(self.rfile.read(int(self.headers['Content-Length']))):
            self.server.results.put(result)
        try:
            step = self.server.steps.get(timeout=20)
        except queue.Empty:
            step = ['wait']
        self.send_response(200)
        self.end_headers()
        with contextlib.suppress(ConnectionError):  # the test has ended
            self.wfile.write(json.dumps(step).encode())

    def log_message(self, *_: object) -> None:
        pass


class Device(http.server.ThreadingHTTPServer):
    """Calling it runs a method of Accounts."""

    def __init__(self) -> None:
        super().__init__(('127.0.0.1', free_port()), Handler)
        self.origin, self.peer, self.site = f'http://127.0.0.1:{self.server_port}', '', 'private'
        self.steps: queue.Queue[Any] = queue.Queue()
        self.results: queue.Queue[Any] = queue.Queue()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def attempt(self, *step: object) -> Any:
        self.steps.put(step)
        return self.results.get(timeout=3 * PATIENCE)

    def do(self, *step: object) -> Any:
        result = self.attempt(*step)
        assert 'value' in result, (step, result)
        return result['value']

    def __call__(self, *step: object) -> Any:
        return self.do('accounts', *step)

    def fails(self, why: str, *step: object) -> str:
        """why: the code or the cause. Returns the message."""
        error = (result := self.attempt(*step)).get('error', {})
        assert why in (error.get('code'), error.get('cause')), (step, result)
        return str(error['message'])

    def renew(self, site: str = '') -> None:
        """It becomes a new device."""
        self.site = site or self.site
        self.peer = self.do('forget', self.site)

    def open(self, url: str) -> str:
        """Loads the page with that link, and returns the link as the page finds it."""
        if not IN_PAGE:
            return url
        assert self.do('open', url.partition('#')[2]) == 'loaded' and self.do('connect', self.site) == self.peer
        return str(self.do('library', 'findLink')['link'])

    def shows_link(self, expected: bool) -> None:
        assert not IN_PAGE or ('#' in self.do('address')) == expected


class Story(contextlib.ExitStack):
    account = printed = ''

    def __init__(self, hosts: Hosts) -> None:
        super().__init__()
        self.hosts = hosts
        self.devices = self.laptop, self.phone, self.bob, self.cat = [Device() for _ in range(4)]
        self.secrets: list[str] = []

    def launch(self, *command: str) -> None:
        Path('home').mkdir()
        null = subprocess.DEVNULL
        process = self.enter_context(subprocess.Popen(command, stdin=null, stdout=null, stderr=null if IN_PAGE else None,
                                                      env=os.environ | {'HOME': os.path.abspath('home')}, start_new_session=True))
        self.callback(os.killpg, process.pid, signal.SIGKILL)

    def command(self) -> list[str]:
        origins = [device.origin for device in self.devices]
        if not IN_PAGE:
            return ['node', '--input-type=module', '-e', "import {runDevice} from './device.js';" +
                    ''.join(f"runDevice('{origin}', {1000 * PATIENCE}, 'https://club.example/app?x#y');" for origin in origins)]
        program = browser() if PLATFORM == 'chromium' else shutil.which('firefox-esr') or shutil.which('firefox')
        if program is None:
            raise Missing(f'no {PLATFORM}: run tools/setup page firefox')
        if Path('/proc/net/route').read_text(encoding='ascii').count('\n') > 1:
            raise Missing('browsers call out, so this needs a network namespace without a route')
        note(output(program, '--version').strip())
        if PLATFORM == 'firefox':
            return [program, '--headless', '--no-remote', '--profile', 'home', *origins]
        return [program, '--headless', '--no-sandbox', '--disable-gpu', '--no-proxy-server', '--disable-popup-blocking',
                '--remote-debugging-port=0', '--user-data-dir=home', f'{origins[0]}/?open={"&open=".join(origins[1:])}']

    def found(self, site: str) -> None:
        h, rules = self.hosts, ('--program', 'club.wasm' if IS_MODULE else 'club.py')
        h.kill(*h.nodes)
        h.port = {f'{site}{n}': free_ports(2) for n in range(4)}
        contacts = [ask('host', 'init', f'127.0.0.1:{port}', '--name', host, '--dir', host)['contact'] for host, port in h.port.items()]
        said = must('compose', 'organism', 'club', rules[1], '--key', 'operator.key', *ACLS[site],
                    '--hosts', *contacts, '-o', f'{site}.toml')
        assert ('Who may read it: anybody' in said) == (site == 'public'), said
        assert 'trust = "majority"' in Path(f'{site}.toml').read_text(encoding='utf-8')
        for host in h.port:
            must('host', 'configure', f'{site}.toml', '--found', *(w for d in self.devices for w in ('--origin', d.origin)), *rules, *h.place(host))
        h.start(*h.port)
        must('committee', f'{site}.toml', '--wait', *OPERATOR, *rules)
        must('handshake', f'{site}.toml', '-o', site, *rules)

    def link(self, device: Device, *step: object) -> str:
        url = str(device(*step)['url'])
        assert url.startswith(f'{device.origin}/#' if IN_PAGE else 'https://club.example/app?x#'), url
        self.secrets.append(url.partition('=')[2][:64])
        return url


def accepting(link: str, confirm: bool = True) -> tuple[object, ...]:
    return 'acceptLink', {'link': link, 'deviceName': 'phone', 'confirm': confirm}


def joining(link: str, name: str, printed: object = False) -> tuple[object, ...]:
    return 'join', {'link': link, 'name': name, 'deviceName': 'laptop', 'printed': printed}


def notes(device: Device) -> list[str]:
    return [entry['value'] for entry in device.do('call', 'own_notes', {})['entries']]


def started(s: Story) -> None:
    """four hosts run a club that only its members may read"""
    command = s.command()
    shutil.copytree(node_modules('web') / 'ws', 'node_modules/ws')
    if 'CLIENT_MODULE' not in os.environ:
        output(TOOLS / 'client-wasm', '--if-installed', MODULE)
    output(TOOLS / 'pack-npm', MODULE, 'packed')
    os.rename('packed/npm', 'node_modules/coalition-client')
    Path('package.json').write_text('{"type": "module"}', encoding='utf-8')
    for name in 'club.py', 'device.js', 'index.html':
        shutil.copy(HERE / name, name)
    if IS_MODULE:
        use_python()
        build('club.py', '-o', 'club.wasm')
    must('key', 'new', 'operator.key')
    for words in ('organism', 'club', 'club.py', '--admit', 'all'), ('coalition', 'all', 'club.toml'):
        assert (done := run('compose', *words, '--key', 'operator.key', '--readers')).status == 2 and '--readers' in done.err, done
    s.launch(*command)
    s.found('private')
    for device in s.devices:
        assert device.results.get(timeout=3 * PATIENCE) == {'value': 'loaded'}
        device.peer = device.do('connect', 'private')
    assert len({device.peer for device in s.devices}) == 4 and s.laptop('current') is None
    for step in ('range', 'members'), ('get', 'posts', 'x'), ('call', 'post', {'text': 'x'}):  # none of these refusals may be remembered
        s.laptop.fails('not_enrolled', *step)


def printed_keys(_: Story) -> None:
    """printed.mjs passes"""
    output('node', HERE / 'printed.mjs')


def first_user(s: Story) -> None:
    """a user joins by an invitation from the command line, although the first attempts are interrupted"""
    must('call', 'private', 'invite', json.dumps({'key': ask('key', 'new', 'first.key')['peer']}), *OPERATOR)
    s.secrets.append(Path('first.key').read_text(encoding='ascii').split()[1])
    link = s.laptop.open(f'https://club.example/#invite={s.secrets[-1]}')
    assert s.laptop('inspect', link).keys() == {'kind', 'expires'}
    assert 'newRecoveryKey' in s.laptop.fails('invalid', 'accounts', 'join', {'link': link, 'name': 'Ann', 'deviceName': 'laptop'})
    s.printed = s.laptop.do('library', 'newRecoveryKey')
    s.laptop.fails('typo', 'accounts', *joining(link, 'Ann', s.printed[:-1]))
    assert s.laptop('current') is None
    s.laptop.fails('timeout', 'hurried', *joining(link, 'Ann'))
    assert 'choose another' in s.laptop.fails('rule', 'accounts', *joining(link, 'nobody'))
    s.laptop.shows_link(True)
    for calls in range(1, 6):  # the last of these has joined, and has not learnt it
        assert s.laptop.attempt('cutOff', calls, *joining(link, 'Ann', s.printed))['error']['message'] == 'cut off'
        if s.laptop('current'):
            break
    account = s.laptop(*joining(s.laptop.open(link), 'Ann', s.printed))
    assert 'recoveryKey' in account
    s.laptop.shows_link(False)
    s.account = account['id']
    assert account['mayInvite'] and s.laptop.do('call', 'whoami') == s.account != s.laptop.peer
    s.laptop.do('call', 'note', {'text': 'my secret'})
    assert s.laptop.do('get', 'members', s.account)['name'] == 'Ann' and s.laptop.do('get', 'posts', 'x') is None


def same_moment(s: Story) -> None:
    """an invitation works once, also when two use it at the same moment, and not after it is withdrawn"""
    for _ in range(3 if IN_PAGE else 1):
        url = s.link(s.laptop, 'invite', {'note': 'for Bob'})
        for device in s.bob, s.cat:
            device.renew()
        links = {device: device.open(url) for device in (s.bob, s.cat)}
        assert s.bob('inspect', url)['invitedBy'] == 'Ann' and [i['note'] for i in s.laptop('invitations')] == ['for Bob']
        members = len(s.laptop.do('range', 'members'))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda device, links=links: device.attempt('accounts', *joining(links[device], 'Bob')), links))
        if 'error' in results[0]:
            s.bob, s.cat = s.cat, s.bob
        codes = sorted(result.get('error', {}).get('code', 'joined') for result in results)
        assert codes in (['joined', 'link_ended'], ['joined', 'link_busy']) and len(s.laptop.do('range', 'members')) == members + 1, results
    s.cat.fails('link_ended', 'accounts', *joining(url, 'Cat'))
    s.cat.shows_link(False)
    url = s.link(s.laptop, 'invite')
    s.bob.fails('has_account', 'accounts', *joining(url, 'Bob'))
    s.laptop('withdrawInvitation', s.laptop('invitations')[0]['key'])
    s.cat.fails('link_ended', 'accounts', 'inspect', url)
    assert 'may not invite' in s.bob.fails('rule', 'accounts', 'invite')


def second_device(s: Story) -> None:
    """a link adds a phone only after its user has confirmed, and moves nobody who has an account"""
    url = s.link(s.laptop, 'linkDevice')
    s.bob.fails('has_account', 'accounts', *accepting(s.bob.open(url)))
    s.phone.fails('invalid', 'accounts', 'acceptLink', {'link': url, 'deviceName': 'phone'})
    s.phone.fails('invalid', 'accounts', *joining(url, 'Ann'))
    s.phone.fails('link_ended', 'accounts', 'inspect', url[:-64] + s.bob('current')['id'])
    s.phone.fails('declined', 'accounts', *accepting(s.phone.open(url), confirm=False))
    s.phone.shows_link(False)
    assert s.phone('current') is None and [(offer['name'], offer['deviceName']) for offer in s.phone.do('asked')] == [('Ann', 'laptop')]
    account = s.phone(*accepting(s.phone.open(url)))
    s.phone.shows_link(False)
    assert account['id'] == s.account and [(d['name'], d['isThis']) for d in account['devices']] == [('laptop', False), ('phone', True)]
    assert s.phone(*accepting(url)) == account and notes(s.phone) == ['my secret']
    s.cat.fails('link_ended', 'accounts', *accepting(url))


def privacy(s: Story) -> None:
    """another user reads neither the note nor the devices"""
    assert notes(s.bob) == [] and s.bob.do('range', 'members')
    for name in 'notes', 'accounts', 'account_keys', 'account_grants', 'account_grants_by_owner', 'account_grants_by_time':
        s.bob.fails('private', 'range', name)


def lost_laptop(s: Story) -> None:
    """the removed laptop can neither write nor read, and its watch ends; the phone keeps the account"""
    assert s.laptop('setRecoveryKey', s.printed) == s.laptop('current')
    s.laptop.do('watch', 'posts')
    s.phone.do('call', 'post', {'text': 'before'})
    until(lambda: 'before' in s.laptop.do('events'), 'the post')
    s.phone('removeDevice', s.laptop.peer)
    s.phone.do('call', 'post', {'text': 'after'})
    until(lambda: 'ended: not_enrolled' in s.laptop.do('events'), 'the end of the watch')
    for step in ('call', 'post', {'text': 'stolen'}), ('call', 'own_notes', {}), ('range', 'posts'):
        s.laptop.fails('not_enrolled', *step)
    assert 'after' not in s.laptop.do('events') and s.laptop('current') is None and notes(s.phone) == ['my secret']


def recovery(s: Story) -> None:
    """the printed key recovers the account from a thief who has the phone"""
    spare, forged = s.link(s.phone, 'linkDevice'), s.phone.do('library', 'newRecoveryKey')
    s.phone.fails('unknown_key', 'accounts', 'setRecoveryKey', forged, {'current': forged})
    assert s.phone('setRecoveryKey', forged)['newRecoveryKey']['deviceName'] == 'phone'
    assert 'does not work before' in s.cat.fails('unknown_key', 'accounts', 'recover', {'printed': forged, 'deviceName': 'x'})
    s.bob.fails('has_account', 'accounts', 'recover', {'printed': s.printed, 'deviceName': 'x'})
    s.laptop.renew()
    account = s.laptop('recover', {'printed': s.printed.lower().replace('-', ' \n'), 'deviceName': 'new laptop'})
    assert account['id'] == s.account and [d['name'] for d in account['devices']] == ['new laptop'] and 'newRecoveryKey' not in account
    assert notes(s.laptop) == ['my secret'] and s.phone('current') is None
    s.cat.fails('link_ended', 'accounts', *accepting(spare))
    second = s.laptop.do('library', 'newRecoveryKey')
    s.laptop('setRecoveryKey', second, {'current': s.printed})
    s.cat.fails('unknown_key', 'accounts', 'recover', {'printed': s.printed, 'deviceName': 'x'})
    assert len(s.cat('recover', {'printed': second, 'deviceName': 'tablet', 'keepOthers': True})['devices']) == 2


def no_secret_in_logs(s: Story) -> None:
    """the hosts have the invitation's peer id on their disks, and no link's secret"""
    stored = b''.join(file.read_bytes() for file in Path('private0').rglob('*') if file.is_file())
    assert bytes.fromhex(ask('key', 'show', 'first.key')['peer']) in stored
    assert not any(form in stored for secret in s.secrets for form in (bytes.fromhex(secret), secret.encode()))


def public_club(s: Story) -> None:
    """with `--admit all` anybody joins and reads open maps, but a removed device neither writes nor reads a note"""
    s.found('public')
    for device in s.laptop, s.phone, s.bob:
        device.renew('public')
    joins = 'join', {'name': 'Ann', 'deviceName': 'laptop', 'printed': s.laptop.do('library', 'newRecoveryKey')}
    ann = s.laptop(*joins)
    assert s.laptop(*joins) == ann and 'recoveryKey' in ann
    s.laptop.do('call', 'note', {'text': 'my secret'})
    s.phone(*accepting(s.link(s.laptop, 'linkDevice')))
    s.phone('removeDevice', s.laptop.peer)
    for step in ('call', 'post', {'text': 'stolen'}), ('call', 'own_notes', {}):
        assert 'not a device' in s.laptop.fails('rule', *step)
    s.laptop.fails('no_account', 'accounts', 'linkDevice')
    assert [entry['key'] for entry in s.laptop.do('range', 'members')] == [ann['id']]
    assert 'recoveryKey' not in s.bob('join', {'name': 'Bob', 'deviceName': 'laptop', 'printed': False})
    assert notes(s.bob) == [] and notes(s.phone) == ['my secret']
    s.bob.fails('private', 'range', 'notes')


def new_operator(s: Story) -> None:
    """after a handover the new operator ends the former key's invitations, and no others"""
    heir, withdraw = ('--key', 'heir.key', '--timeout', PATIENCE), ('call', 'public', 'withdraw_former_invitations')
    must('call', 'public', 'invite', json.dumps({'key': ask('key', 'show', 'first.key')['peer']}), *OPERATOR)
    s.cat.renew('public')
    s.cat(*joining(f'https://club.example/#invite={s.secrets[0]}', 'Cat'))
    s.cat('invite')
    for n in range(33):
        must('call', 'public', 'invite', json.dumps({'key': f'{n:064x}'}), *OPERATOR)
    must('key', 'new', 'heir.key')
    must('deploy', 'public', '--component', 'club', '--take-over', '--key', 'heir.key', '-o', 'heir.deployment')
    must('handover', 'public', 'club', '--to', 'heir.deployment', *OPERATOR)
    must('call', 'public', 'invite', json.dumps({'key': 'f' * 64}), *heir)
    assert 'only the operator' in run(*withdraw, *OPERATOR).err
    assert [must(*withdraw, *heir).strip() for _ in range(3)] == ['1', '0', '0']
    listed = [json.loads(must('call', 'public', 'my_invitations', *key)) for key in (OPERATOR, heir)]
    assert [len(invitations) for invitations in (*listed, s.cat('invitations'))] == [0, 1, 1], listed


if __name__ == '__main__':
    with temporary_hosts() as running, Story(running) as story:
        sys.exit(play([started, printed_keys, first_user, same_moment, second_device, privacy, lost_laptop, recovery, no_secret_in_logs,
                       public_club, new_operator], story, go_on=False))
