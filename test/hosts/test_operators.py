#!/usr/bin/env python3
"""docs/tutorials/hosts.md as its owners type it, and the years after it, while an integrator reads and writes. Speaks TAP.

Each owner is an ordinary user on a host of its own, and gets only the files that the text says are sent.
"""
import functools
import json
import os
import pty
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts_bed import HERE, ROOT, Shell, play_on_hosts
from installation import SANITIZE, prefix, python_environment
from run_page import blocks
from tap import PATIENCE, Missing, note, skip_all, until

USER = 1000
START, REPLACE, GROW, ADD, ADMIT = re.split('## (?:Replace a host|Add a host|Add a member|Admit a writer)\n',
                                            (ROOT / 'docs/tutorials/hosts.md').read_text())
SENDS = re.compile(r'^(\w+) sends (.*?) to the others', re.M)
MACHINES = [f'{letter}.example' for letter in 'abcdefg'] + ['client.example', 'later.example']
owners, integrators = {}, []


class Owner(Shell):
    """A user without root on one host. `host agree` gets a terminal, on which the answer is yes."""

    def __init__(self, name, host):
        self.name, self.host, self.home = name, host, host.home
        host.install()
        host.env.update(ME=name, HOST=host.name, PATH=f'/usr/local/bin:{host.folder.parent}/python/bin:/usr/bin:/bin',
                        PYTHONPATH=python_environment()['PYTHONPATH'].replace(prefix(), '/usr/local'))
        host.run(f'chown {USER}:{USER} .')
        os.chmod(host.folder.parent, 0o755)

    def command(self, script):
        return self.host.inside('setpriv', f'--reuid={USER}', f'--regid={USER}', '--clear-groups',
                                'bash', '-euo', 'pipefail', '-c', script)

    def attempt(self, script):
        run = functools.partial(subprocess.run, self.command(script), env=self.host.env, text=True, timeout=5 * PATIENCE,
                                stdout=subprocess.PIPE)
        if not script.startswith('coalition host agree'):
            return run(stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        keyboard, terminal = pty.openpty()
        try:
            os.write(keyboard, b'y\n' * 4)
            ran = run(stdin=terminal, stderr=terminal)
            if ran.returncode != 0:
                ran.stdout += os.read(keyboard, 4096).decode()
            return ran
        finally:
            os.close(keyboard)
            os.close(terminal)

    def receive(self, *paths):
        subprocess.run(['cp', '-r', '--preserve=ownership', *paths, self.home], check=True)

    def undecided(self):
        listed = json.loads(self.run('coalition host agree node --list --json'))['proposals']
        return [p for p in listed if p['decision'] is None and not p['ended']]

    def type(self, block):
        if 'host agree' in block.script:
            until(self.undecided, f'a proposal at {self.name}')
        script = block.script
        if (self.home / 'pledges').is_dir():
            script = script.replace('--program pledges.py', '--program pledges/pledges.py')
        (self.eventually if 'eventually' in block.options else self.run)(script, block.prints or '')

    def crash(self):
        """Kills the processes of this host's own network namespace, as a power cut does."""
        holder = self.host.holder.process.pid
        network = os.readlink(f'/proc/{holder}/ns/net')

        def kill_all():
            found = []
            for process in Path('/proc').glob('[0-9]*'):
                try:
                    if process.stat().st_uid == USER and os.readlink(process / 'ns/net') == network:
                        os.kill(int(process.name), signal.SIGKILL)
                        found.append(process)
                except OSError:
                    pass
            return not found
        until(kill_all, f'the end of the processes on {self.host.name}')

    def lose(self):
        self.crash()
        shutil.rmtree(self.home / 'node')


class Integrator:
    def __init__(self, user, key, label):
        self.log = user.home / f'{label}.log'
        with open(self.log, 'w', encoding='utf-8') as out:
            self.process = subprocess.Popen(user.command(f'exec python3 integrator.py site {key} {label}'),
                                            env=user.host.env, stdin=subprocess.PIPE, stdout=out, stderr=out)
        integrators.append(self)
        self.goes_on()

    def said(self, word):
        return re.findall(f'^{word} (.*)\n', self.log.read_text(), re.M)

    def goes_on(self):
        before = len(self.said('acknowledged'))
        until(lambda: self.process.poll() is not None or len(self.said('acknowledged')) > before + 2, 'more writes')
        assert self.process.poll() is None and not self.said('wrong'), self.log.read_text()[-2000:]

    def stop(self):
        self.process.stdin.close()
        assert self.process.wait(PATIENCE) == 0


def follow(text):
    """Returns how many commands the owners typed."""
    sent, typed = SENDS.search(text), 0
    with ThreadPoolExecutor() as pool:
        waiting = []
        for block in blocks(text[:sent.start()] if sent else text):
            for name in block.options['on'].split(','):
                typed += len(block.script.splitlines())
                if 'waits' in block.options:
                    waiting.append(pool.submit(owners[name].type, block))
                    continue
                if waiting and 'host agree' not in block.script:
                    waiting.pop().result()
                owners[name].type(block)
        for command in waiting:
            command.result()
    if not sent:
        return typed
    for sender in list(owners) if sent[1] == 'Each' else [sent[1].lower()]:
        files = [owners[sender].home / name for name in re.findall('`(.*?)`', sent[2].replace('$ME', sender))]
        for other in owners.keys() - {sender}:
            owners[other].receive(*files)
    return typed + follow(text[sent.end():])


def arrives(hosts, name, machine, site):
    """An owner on a new machine, with a handshake and the program."""
    owners[name] = Owner(name, hosts[machine])
    owners[name].receive(site, hosts['b.example'].home / 'pledges/pledges.py')
    return owners[name]


def client(hosts, machine, site, *keys):
    user = Owner('integrator', hosts[machine])
    user.receive(site, HERE / 'integrator.py', *keys)
    return user


def healthy(name, members):
    """Every committee of that owner's node has these members, and all of them vote."""
    def all_vote():
        printed = owners[name].run(f'coalition committee node --wait --timeout {PATIENCE}')
        return all(len(re.findall(rf'voter .*; {member} at ', printed)) >= 2 for member in members)
    until(all_vote, f'{", ".join(members)} in the committees of {name}')


def start(hosts):
    """three operators start an Atlas and a closed Python organism with 12 commands, and without root"""
    for name, machine in ('north', 'a.example'), ('south', 'b.example'), ('east', 'c.example'):
        owners[name] = Owner(name, hosts[machine])
    founding, use = START.split('## 8. ')
    assert follow(founding) == 12
    follow(use)
    owners['north'].run('coalition call site pledges add \'{"name": "ann", "amount": 1}\' --key north.key', 'not among the writers', status=1)
    hosts.client = client(hosts, 'client.example', owners['north'].home / 'site')
    hosts.client.run('coalition key new writer.key >writer.id')
    # Until another writer is admitted, the integrator is South's own program.
    hosts.client.receive(owners['south'].home / 'south.key')
    hosts.client.run('mv south.key first.key')
    Integrator(hosts.client, 'first.key', 'first')


def replace(hosts):
    """a host that was lost with its key is replaced in both committees with 4 commands"""
    owners['east'].lose()
    integrators[0].goes_on()
    arrives(hosts, 'east', 'e.example', owners['north'].home / 'site')
    assert follow(REPLACE) == 4
    healthy('east', owners)
    integrators[0].goes_on()


def grow(hosts):
    """a fourth host joins with the first handshake"""
    arrives(hosts, 'west', 'd.example', owners['north'].home / 'site')
    follow(GROW)
    healthy('west', owners)
    integrators[0].goes_on()


def add(hosts):
    """a fourth operator's organism is added with at most 5 commands, while East's host is off"""
    west = owners['west']
    west.run('''coalition key new west.key
                printf 'schema_version = 1\\nkind = "organism"\\nname = "tides"\\n' >map.toml
                echo 'surface = [{ kind = "map", name = "high", layout = "str>str" }]' >>map.toml
                coalition host init $HOST:7701 --dir own >own.host
                coalition compose organism tides map.toml --key west.key --hosts own.host -o tides.toml
                coalition host start tides.toml --dir own --wait
                coalition put own monday noon --key west.key
                coalition handshake own -o tides''')
    owners['north'].receive(west.home / 'tides')
    owners['east'].crash()
    assert follow(ADD) <= 5
    west.eventually('coalition atlas publish node --member tides --key west.key --hint https://west.example', 'west.example')
    west.eventually('coalition atlas list node', 'https://south.example\nhttps://west.example')
    integrators[0].goes_on()


def admit(hosts):
    """a writer is admitted and the data is kept, while East's host runs without its owner"""
    owners['east'].run('coalition host start node')
    owners['south'].host.env['WRITER'] = (hosts.client.home / 'writer.id').read_text().strip()
    hosts.client.run('coalition call site pledges add \'{"name": "bob", "amount": 1}\' --key writer.key', 'not among the writers', status=1)
    follow(ADMIT)
    integrators[0].goes_on()
    Integrator(hosts.client, 'writer.key', 'second')
    assert not integrators[0].said('failed'), integrators[0].said('failed')


def returns(_):
    """East's host has followed the rotation without its owner, and votes in the new committee"""
    east = owners['east']
    until(lambda: len(list(east.home.glob('node/releases/*/release.json'))) == 1, "East's release")
    healthy('north', owners)
    healthy('east', owners)


def renew(hosts):
    """the last two first hosts are lost and replaced"""
    for name, machine in ('north', 'f.example'), ('south', 'g.example'):
        owners['west'].run('rm -rf site; coalition handshake node -o site')
        owners[name].lose()
        new = arrives(hosts, name, machine, owners['west'].home / 'site')
        joined = new.run('coalition host join site --at $HOST --name $ME --replaces $ME --dir node --program pledges.py --json')
        new.run('coalition host start node')
        for other in owners.keys() - {name}:
            owners[other].run(f'coalition host agree node {json.loads(joined.splitlines()[-1])["hash"]}')
        healthy(name, owners)
        for integrator in integrators:
            integrator.goes_on()


def restart(_):
    """all hosts lose power at once, and start again"""
    for owner in owners.values():
        owner.crash()
    for owner in owners.values():
        owner.run('coalition host start node')
    owners['west'].run('coalition host start own')
    healthy('south', owners)
    for integrator in integrators:
        integrator.goes_on()
        integrator.stop()


def newcomer(hosts):
    """a new integrator with only the newest handshake finds every acknowledged write exactly once, and writes"""
    owners['south'].run('rm -rf site; coalition handshake node -o site')
    user = client(hosts, 'later.example', owners['south'].home / 'site', hosts.client.home / 'writer.key')
    Integrator(user, 'writer.key', 'third').stop()
    acknowledged = [name for integrator in integrators for name in integrator.said('acknowledged')]
    user.eventually(f'coalition get site {acknowledged[-1]} --map totals --key writer.key', '1')
    totals = dict(line.split() for line in user.run('coalition get site --map totals --key writer.key').splitlines())
    assert totals.pop('ann') == '60' and set(totals.values()) == {'1'}, totals
    assert set(acknowledged) <= totals.keys(), set(acknowledged) - totals.keys()
    user.run('coalition atlas list site', 'https://south.example\nhttps://west.example')
    note(f'{len(acknowledged)} writes were acknowledged, and {sum(len(i.said("failed")) for i in integrators)} calls failed')


CASES = [start, replace, grow, add, admit, returns, renew, restart, newcomer]
if SANITIZE != 'none':
    skip_all(CASES, Missing('Python cannot load this build without a preloaded sanitizer'))
play_on_hosts(MACHINES, CASES)
