#!/usr/bin/env python3
"""One door for each HOME: its process, its clients of all kinds, and its tools on the command line.

  live_share.py PROGRAM
"""
import asyncio
import contextlib
import itertools
import json
import os
import pathlib
import pty
import shutil
import signal
import socket
import stat
import subprocess
import sys
import tempfile
import time

from door_bed import LONG, Door, WebDoor, door_pid, posted_lot, stop_gateways
from live_bed import PROGRAM, ask, checked, gated_file, run, signers
from service_bed import Running, example, organism
from tap import PATIENCE, Missing, play, until

from coalition.agent import hash_of
from coalition.aio import Agent

ALLOW = {'action': 'accept', 'content': {'allow': True}}
os.environ['PATH'] = os.path.dirname(PROGRAM) + os.pathsep + os.environ['PATH']  # where a program finds it
TOOLS_CHANGED = 'notifications/tools/list_changed'


class Bed:
    def __init__(self, folder):
        self.folder, self.numbers = pathlib.Path(folder), itertools.count()
        self.up = Running(folder, organism(folder, 'board', 'board', 'lease = "3s"'))
        self.file = self.up.organism('board')

    def home(self, name=None, within='.'):
        """A HOME that knows its coalition."""
        home = self.folder / within / f'home{next(self.numbers)}'
        home.parent.mkdir(parents=True, exist_ok=True)
        checked('agent', 'new', name or home.name, '-o', str(home), '--public')
        shutil.copy(self.file, home / 'coalition.toml')
        return str(home)


def client(home, *options, **more):
    return Door(None, '--home', home, *options, lingers=True, **more)


def greeted(door, **capabilities):
    door.legacy = True
    return door.rpc('initialize', protocolVersion='2025-06-18', capabilities=capabilities)['result']


def status(home):
    return ask('agent', 'status', home)


def do(home, *words):
    return ask('agent', 'do', home, *words, '--timeout', str(PATIENCE))


def has_ended(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return ') Z ' in pathlib.Path(f'/proc/{pid}/stat').read_text()
    return True


def acts(home):
    return {json.loads(line)['once'] for line in pathlib.Path(home, 'acts.jsonl').read_text().splitlines()}


def together(bed):
    """clients that start at once share one private door, also on a long path; it ends with its HOME"""
    home = bed.home(within='long ' * 30)
    with contextlib.ExitStack() as stack:
        doors = [stack.enter_context(client(home)) for _ in range(6)]
        assert len({door.tool('say', text='hello')['ref'] for door in doors}) == 6
        seen = status(home)
        assert sorted(c['pid'] for c in seen['clients']) == sorted(door.process.pid for door in doors)
    assert [stat.S_IMODE(os.stat(f'{home}/{name}').st_mode) for name in ('door.sock', 'door.log')] == [0o600] * 2
    assert status(home)['pid'] == seen['pid'] and f'process {seen["pid"]}' in pathlib.Path(home, 'door.log').read_text()
    shutil.rmtree(home)
    until(lambda: has_ended(seen['pid']), 'the door to end')
    assert not os.path.exists(home)


def detached(bed):
    """the door keeps no pipe of its client and outlives its process group; `stop` frees the HOME"""
    home, (read_end, write_end) = bed.home(), os.pipe()
    first = subprocess.Popen([PROGRAM, 'mcp', '--home', home], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, pass_fds=[write_end], start_new_session=True)
    os.close(write_end)
    pid = until(lambda: (seen := status(home))['clients'] and seen['pid'], 'the client')
    os.killpg(first.pid, signal.SIGKILL)
    first.communicate(timeout=PATIENCE)
    with open(read_end, 'rb') as pipe:
        assert pipe.read() == b'' and status(home)['pid'] == pid
    assert ask('agent', 'stop', home) == {'stopped': True}
    assert not os.path.exists(f'{home}/door.sock') and status(home) == {'running': False}
    assert ask('agent', 'stop', home) == {'stopped': False} and run('agent', 'stop', bed.folder)[0] == 2


def duties(bed):
    """a claim outlives its client; a sealed bid keeps the door, also after a program; an idle door ends"""
    home, idle, folder = bed.home(), bed.home(), bed.folder / 'market'
    with client(home) as door:
        task = door.tool('take_task', task=door.tool('post_task', text='long work')['ref'], minutes=10)['task']
    checked('agent', 'stop', home)
    folder.mkdir()
    pathlib.Path(bidder := bed.home(), 'mandate.toml').write_text('may.bid = "9/h"\nspend = { per_act = 90, per_day = 90, confirm_over = 90 }')
    with Running(folder, example(folder, 'market')) as up:
        posted_lot(up, 'example.market', '1h')

        async def bid():
            async with Agent(up.file, home=bidder, timeout=PATIENCE) as me:
                await me.bid((await me.read('example.market:rounds', wait=50))[0].ref, 1, 70)
                assert door_pid(bidder) == os.getpid()

        asyncio.run(bid())
        assert status(bidder)['kept_by'] == 'clients'
        checked('agent', 'stop', bidder)
        for who, linger in (bidder, ['0', '--file', up.file]), (idle, ['4']):
            checked('agent', 'run', who, '--background', '--linger', *linger)
        until(lambda: not status(idle)['running'], 'more than a lease')
        assert [duty['tool'] for duty in status(bidder)['duties']] == ['bid']
    assert run('agent', 'do', idle, 'take_task', '--task', task)[0] == 1
    do(home, 'finish_task', task, '--result', 'done')


def crash(bed):
    """a client does not notice kill -9 of the door: nothing is done twice, and no consent strays"""
    home = bed.home()
    with client(home) as door:
        greeted(door, elicitation={})
        for i in range(20 if LONG else 3):
            pid, size = door_pid(home), os.path.getsize(f'{home}/acts.jsonl')
            door.send(request := door.calling('say', {'text': str(i)}))
            deadline = time.monotonic() + PATIENCE
            while os.path.getsize(f'{home}/acts.jsonl') == size:
                assert time.monotonic() < deadline
            os.kill(pid, signal.SIGKILL)
            while 'method' in (answer := door.receive()):
                pass
            assert answer['id'] == request['id'] and f'#{i + 1}~' in answer['result']['structuredContent']['ref'], answer
            until(lambda old=pid: status(home)['clients'] and door_pid(home) != old, 'the next door')
        pathlib.Path(home, 'mandate.toml').write_text('may.say = "confirm 60/h"')

        def question():
            while (message := door.receive()).get('method') != 'elicitation/create':
                assert 'method' in message, message
            return message['id']

        with client(home) as bystander:
            greeted(bystander, elicitation={})
            door.send(door.calling('say', {'text': 'asked'}))
            first = question()
            os.kill(door_pid(home), signal.SIGKILL)
            second = question()
            door.send({'jsonrpc': '2.0', 'id': first, 'result': {'action': 'decline'}})
            door.send({'jsonrpc': '2.0', 'id': second, 'result': ALLOW})
            while 'method' in (answer := door.receive()):
                pass
            assert 'ref' in answer['result']['structuredContent']
            bystander.rpc('ping')
            assert all(message['method'] != 'elicitation/create' for message in bystander.others)


def stopped(bed):
    """`stop` ends open calls; a client starts no door until it needs one; `run` takes over"""
    home = bed.home()
    with client(home) as door:
        door.send(door.calling('read', {'surface': pathlib.Path(home).name + ':acts', 'wait_s': 50}))
        door.tool('overview')
        checked('agent', 'stop', home)
        assert 'stopped' in door.receive()['error']['message'] and not status(home)['running']
        door.tool('overview')
        checked('agent', 'run', home, '--background')
        assert door.tool('overview') and status(home)['kept_by'] == 'user'
        assert run('agent', 'run', home)[0] == 1


def setups(bed):
    """an unused door gives way to another coalition or release, and one in use says why not"""
    home, other = bed.home(), str(bed.folder / 'other.toml')
    pathlib.Path(other).write_text(pathlib.Path(bed.file).read_text().replace('name = "board"', 'name = "other"'))

    def hello_of_another_release():
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(f'{home}/door.sock')
            connection.sendall(b'{"hello": {"protocol": 2}}\n')
            return json.loads(connection.makefile().readline())

    with client(home) as door:
        ours = door.tool('overview')['coalition']['fingerprint']
        code, _, err = run('mcp', other, '--home', home)
        assert code == 1 and 'another coalition' in err, err
        assert run('mcp', '--home', home, '--expect', '1' * 64)[0] == 1
        assert run('mcp', '--home', home, '--ticket', bed.file)[0] == 2
        assert 'release' in hello_of_another_release()['refused']['what']
        with client(home, timeout=0) as hasty:  # each client has its own
            hasty.fails('starting', 'read', surface=pathlib.Path(home).name + ':acts')
        door.tool('read', surface='board:traces')
        os.symlink(bed.up.dir, bed.folder / 'coalition-board')  # where `up board.toml` runs it unless told otherwise
        subprocess.run([PROGRAM, 'mcp', 'board.toml', '--home', home], cwd=bed.folder, stdin=subprocess.DEVNULL, check=True)
        pid = door_pid(home)
        with open(f'{home}/agent.toml', 'a') as constitution:
            constitution.write('# changed in place\n')
        assert do(home, 'overview') and door_pid(home) != pid and door.tool('overview')
    with Door(other, '--home', home, lingers=True) as door:
        assert door.tool('overview')['coalition']['fingerprint'] != ours
    pid = until(lambda: (seen := status(home))['clients'] == [] and seen['pid'], 'the client to leave')
    with Door(other, '--home', home, lingers=True, env={**os.environ, 'NO_PROXY': '*'}) as door:
        assert door.tool('overview') and door_pid(home) != pid
    until(lambda: status(home)['clients'] == [], 'the client to leave')
    assert hello_of_another_release() == {'bye': 'replaced'}


def strangers(bed):
    """another user is refused even where the files let that user in"""
    if os.geteuid() != 0:
        raise Missing('only root can be another user')
    home = bed.home()
    checked('agent', 'run', home, '--background')
    os.chmod(home, 0o755)
    os.chmod(f'{home}/door.sock', 0o666)
    if (child := os.fork()) == 0:
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
            os.chdir(home)
            os.setuid(65534)
            connection.connect('door.sock')
            connection.recv(1)
        os._exit(0)
    until(lambda: f'refused process {child}' in pathlib.Path(home, 'door.log').read_text(), 'the refusal')
    os.waitpid(child, 0)


def changes(bed):
    """clients hear of a new mandate and new agents; two agents of one name are refused; the log is bounded"""
    home, north, south = bed.home(), bed.home('claude'), bed.home('claude')
    pathlib.Path(home, 'door.log').write_text('old\n' * 70_000)
    with client(home) as old, client(home) as new:
        assert greeted(old)['capabilities']['tools']['listChanged']
        new.send(new.request('subscriptions/listen', notifications={'toolsListChanged': True}))
        assert new.receive()['params']['notifications']['toolsListChanged']
        pathlib.Path(home, 'next').write_text('may.say = "1/h"')
        os.rename(f'{home}/next', f'{home}/mandate.toml')
        assert old.receive()['method'] == new.receive()['method'] == TOOLS_CHANGED and 'post_task' not in old.tools()
        do(north, 'read', 'board:traces')  # which tells the coalition where it is
        said = do(north, 'say', 'from north')['ref']
        with client(home, '--with', f'north={north}') as third:
            third.rpc('tools/list')
        assert old.receive()['method'] == 'notifications/resources/list_changed'
        assert until(lambda: old.value('read', surface='north:acts')['items'], 'the act')[0]['ref'] == said.replace('claude', 'north')
        code, _, err = run('mcp', '--home', home, '--with', f'south={south}')
        assert code == 1 and 'one stable id' in err, err
        os.mkdir(f'{home}/with')
        shutil.copy(f'{south}/agent.toml', f'{home}/with/south.toml')
        shutil.copy(f'{bed.home()}/agent.toml', f'{home}/with/west.toml')
        assert ['one stable id' in trouble for trouble in status(home)['troubles']] == [True]
        assert 'west:acts' in [item['surface'] for item in old.tool('overview')['items']]
    assert run('mcp', bed.file, '--with', north, '--with', south)[0] == run('mcp', '--home', north, '--with', south)[0] == 2
    assert os.path.getsize(f'{home}/door.log') < 4096 < os.path.getsize(f'{home}/door.log.1')


def tickets(bed):
    """a ticket works as soon as it is in HOME/tickets, and a file that is none is named"""
    home, folder = bed.home(), bed.folder / 'gated'
    folder.mkdir()
    with Running(folder, gated_file(folder)) as up, Door(up.file, '--home', home) as door:
        door.fails('refused', 'read', surface='atlas:cards')
        pathlib.Path(home, 'tickets', 'notes').write_text('no ticket')
        checked('tickets', 'issue', up.file, *signers(up), '--sub', door.tool('overview')['you']['peer'], '--aud', 'atlas',
                '--scope', 'read', '-o', f'{home}/tickets/atlas')
        until(lambda: door.value('read', surface='atlas:cards')['items'], 'the admission')
        assert 'notes: not a ticket' in status(home)['troubles'][0]


def words(bed):
    """`once` may be left out; a repeat says so; each token has its own words, but for those of a release"""
    home, tokens = bed.home(), [str(bed.folder / name) for name in ('a.token', 'b.token')]
    with Door(None, '--home', home) as door:
        assert all('once' not in tool['inputSchema'].get('required', ()) for tool in door.rpc('tools/list')['result']['tools'])
        assert door.tool('say', text='x') != door.tool('say', text='x', once='')
        released = door.tool('say', once='old', text='x')
    journal = pathlib.Path(home, 'acts.jsonl')
    record = json.loads(journal.read_text().splitlines()[-1])
    del record['caller']  # as 0.2.0 wrote it for a Python program
    record['arguments'] = hash_of(b'{"cites":[],"kind":"say","once":"old","text":"x"}')
    journal.write_text(json.dumps(record) + '\n')
    with WebDoor(None, '--home', home, token=tokens[0]) as a, client(home) as door, WebDoor(None, '--home', home, token=tokens[1]) as b:
        began = time.time() * 1000
        first = [caller.tool('post_task', once='w', text='same') for caller in (a, b, door)]
        assert len({task['ref'] for task in first}) == 3 and not any('repeated' in task for task in first)
        assert b.tool('say', once='old', text='x')['ref'] == released['ref']
        os.kill(pid := door_pid(home), signal.SIGKILL)
        until(lambda: (seen := status(home))['pid'] != pid and len(seen['clients']) == 3, 'the next door')
        assert a.line() and b.line()  # they listen where they did
        for caller, task in zip((a, b, door), first):
            again = caller.tool('post_task', once='w', text='same')
            assert (again['ref'], again['repeated']) == (task['ref'], True) and again['first_at_ms'] >= began - 1
        take = 'take_task', '--task', first[2]['task'], '--once', 'take-1'
        assert 'repeated' not in do(home, *take)
        door.tool('finish_task', task=first[2]['task'], result='done')
        assert (again := do(home, *take))['repeated'] and again['state'] == 'done'
        assert run('mcp', '--home', home, '--listen', a.url.removeprefix('http://'), '--token', tokens[0])[0] != 0


def python(bed):
    """a program shares its door or joins one, whoever leaves first"""
    home = bed.home()

    def agent():
        return Agent(f'{home}/coalition.toml', home=home, timeout=PATIENCE)

    async def main():
        first, second = agent(), agent()
        await first.__aenter__()
        async with second:
            with client(home) as door:
                said = await asyncio.to_thread(door.tool, 'say', text='by MCP', once='w')
                assert await second.say('by MCP', once='w') == await first.say('by MCP', once='w') == said['ref']
                code, _, err = await asyncio.to_thread(run, 'agent', 'stop', home)
                assert code == 1 and str(os.getpid()) in err, err
                waiting = asyncio.ensure_future(second.read(said['ref'].split('#')[0], after=said['ref'], wait=50))
                await second.overview()
                await first.__aexit__()
                later = await asyncio.to_thread(door.tool, 'say', text='later')
                assert (await waiting)[0].ref == later['ref']
                await asyncio.to_thread(door.stop)
                await asyncio.to_thread(door.process.wait, PATIENCE)
        checked('agent', 'stop', home)
        checked('agent', 'run', home, '--background')
        async with agent() as me:
            assert await me.purse.earn('wage', 10) and status(home)['clients'][0]['kind'] == 'python'
            checked('agent', 'stop', home)
            assert await me.say('on its own')

    asyncio.run(asyncio.wait_for(main(), 2 * PATIENCE))


def commands(bed):
    """each tool is a command, with help, under the mandate, and a person at a terminal is asked"""
    home = bed.home()
    with client(home) as door:
        listed = checked('agent', 'do', home)
        for tool in door.rpc('tools/list')['result']['tools']:
            name = tool['name'].removeprefix('coalition_')
            described = checked('agent', 'do', home, name, '--help')
            assert f'  {name} ' in listed and all(f'--{a.replace("_", "-")}' in described for a in tool['inputSchema']['properties'])
    refs = [do(home, 'say', word)['ref'] for word in ('7', 'two')]
    piped = subprocess.run([PROGRAM, 'agent', 'do', home, 'say', '--cites', *refs, '--text=-', '--json'], input='a\nref: b',
                           capture_output=True, text=True, check=True)
    shown = checked('agent', 'do', home, 'verify', json.loads(piped.stdout)['ref'])
    assert '| a\n' in shown and '| ref: b\n' in shown and all(f'- {ref}\n' in shown for ref in refs), shown
    assert len(do(home, 'read', refs[0].split('#')[0], '--limit', '2', '--wait-s', '1')['items']) == 2
    for switch, reviewed in (['--review'], True), (['--review', 'true'], True), (['--review', 'false'], False):
        assert do(home, 'take_task', '--task', do(home, 'post_task', *switch, 'text')['task']).get('review', False) == reviewed
    for wrong in ['nothing'], ['say'], ['say', 'a', 'b'], ['say', '--txt', 'a'], ['say', '--text'], ['read', 'x', '--limit', 'many']:
        assert run('agent', 'do', home, *wrong)[:2] == (2, ''), wrong
    pathlib.Path(home, 'mandate.toml').write_text('may.say = "confirm 60/h"')
    for tool, code in ('post_task', 'mandate'), ('say', 'consent'):
        ended, out, _ = run('agent', 'do', home, tool, 'x', '--json')
        assert (ended, json.loads(out)['error']['code']) == (1, code)
    keyboard, terminal = pty.openpty()
    for typed, ended in (b'n\n', 1), (b'y\n', 0):
        os.write(keyboard, typed)
        asked = subprocess.run([PROGRAM, 'agent', 'do', home, 'say', 'x'], stdin=terminal, capture_output=True, text=True)
        assert asked.returncode == ended and 'Allow this once?' in asked.stderr, asked
    assert len(acts(home)) == 10


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    the_bed = Bed(scratch)
    with the_bed.up:
        try:
            sys.exit(1 if play((together, detached, duties, crash, stopped, setups, strangers, changes, tickets, words, python,
                                commands), the_bed) else 0)
        finally:
            stop_gateways(scratch)
