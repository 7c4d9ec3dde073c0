#!/usr/bin/env python3
"""A node with its feed's source, its terminal, its log and its limits. Speaks TAP."""
import contextlib
import fcntl
import json
import os
import pathlib
import re
import resource
import signal
import socket
import subprocess
import sys

sys.dont_write_bytecode = True
from io_bed import PATIENCE, PROGRAM, Missing, free_port, main, output, running, until


def feed(name, source, under=(), **options):
    """A running committee of one, in a folder of that name."""
    folder, port = pathlib.Path(name), free_port()
    folder.mkdir()
    peer = output(PROGRAM, 'key', 'new', folder / 'node.key').decode().strip()
    (folder / 'feed.toml').write_text(f'''
        schema_version = 1
        kind = "organism"
        name = "{name}.feed"
        operator = "{peer}"
        committee = ["{peer}@127.0.0.1:{port}"]
        acl = []
        content = {{ type = "price-feed", pairs = [{{ base = "EUR", quote = "USD", scale = 5 }}] }}''')
    (folder / 'node.toml').write_text(f'''
        key = "node.key"
        listen = "127.0.0.1:{port}"
        dir = "state"
        components = [{{ file = "feed.toml", source = {json.dumps(source)} }}]''')
    return running(*under, PROGRAM, 'host', 'start', '--unsupervised', '--found', 'node.toml', cwd=folder, text=True, **options)


def rerun():
    """a source that fails is run again, and one that has finished is not"""
    with open('log', 'w') as log, feed('rerun', 'exec:echo; test -e ran || { >ran; exit 1; }', stderr=log) as node:
        until(lambda: 'ended after 2 lines' in pathlib.Path('log').read_text(), 'the second run')
        node.terminate()
        assert node.wait(PATIENCE) == 0
    assert pathlib.Path('log').read_text().count('is run again') == 1


def orphans():
    """a source has the node's first limits and environment, and does not outlive kill -9"""
    os.environ.pop('UV_THREADPOOL_SIZE', None)
    resource.setrlimit(resource.RLIMIT_NOFILE, (500, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    command = 'exec:(echo "$(ulimit -Sn),$UV_THREADPOOL_SIZE" >got; sleep 200) | cat'
    with feed('orphans', command, stderr=subprocess.PIPE) as node:
        assert until(pathlib.Path('orphans/got').read_text, 'the source') == '500,\n'
        node.kill()
        node.communicate(timeout=PATIENCE)  # the pipeline holds standard error open while it lives


def price(n):
    return f'{{"pair":"EUR/USD","price":"1.{n}","time_ms":{n}}}\n'


def driver_reaches(node, **counts):
    """Waits for these counts of the driver, and returns all of them."""
    def reached():
        ran = subprocess.run([PROGRAM, 'status', '--node', node, '--json'], capture_output=True)
        driver = json.loads(ran.stdout)['nodes'][0]['components'][0]['driver'] if ran.returncode == 0 else {}
        return counts.items() <= driver.items() and driver
    return until(reached, f'a driver with {counts}')


def resumed():
    """a restarted node resumes its file, unless that was rewritten"""
    prices = pathlib.Path('prices').resolve()
    prices.write_text(price(1))
    with feed('resumed', f'file:{prices}', stderr=subprocess.DEVNULL):
        until(lambda: any(p.stat().st_size for p in pathlib.Path('resumed/state').rglob('*position')), 'the position')
    for numbers, new in (((1, 2, 3), 2), ((4, 5, 6), 3)):
        prices.write_text(''.join(map(price, numbers)))
        with running(PROGRAM, 'host', 'start', '--unsupervised', 'resumed/node.toml', stderr=subprocess.DEVNULL):
            driver_reaches('resumed', lines=new, committed=new)


def unread_log():
    """a node works and stops while nobody reads its log, and alternating bad lines do not flood that"""
    pathlib.Path('mixed').write_text('x\n{}\n' * 500 + price(1))
    for name in ('unread', 'read-late'):
        reading, writing = os.pipe()
        os.write(writing, b'\n' * fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ))
        with feed(name, 'file:../mixed', stderr=writing) as node, open(reading) as log:
            driver_reaches(name, committed=1, refused=1000)
            assert os.get_blocking(writing)
            os.close(writing)
            early = next(line for line in log if line.strip()) if name == 'read-late' else ''
            node.terminate()
            assert node.wait(PATIENCE) == 0
            assert (early + log.read()).count('skipped') == (10 if early else 0)


def crowded():
    """silent connections leave descriptors for the store"""
    with feed('crowded', '-', under=('prlimit', '--nofile=64'), stderr=subprocess.DEVNULL) as node:
        driver_reaches('crowded', ended=True)
        port = int(re.search(r':(\d+)"', pathlib.Path('crowded/node.toml').read_text())[1])
        with contextlib.ExitStack() as crowd:
            node.send_signal(signal.SIGSTOP)  # so that it meets all of them in one turn
            for _ in range(64):
                crowd.enter_context(socket.create_connection(('127.0.0.1', port)))
            node.send_signal(signal.SIGCONT)
            until(lambda: len(os.listdir(f'/proc/{node.pid}/fd')) >= 48, 'the connections')
            assert len(os.listdir(f'/proc/{node.pid}/fd')) < 56
        driver_reaches('crowded', ended=True)


def typed():
    """a line that is typed at the terminal of `up` reaches the feed, and Ctrl-C ends both"""
    example = pathlib.Path(__file__).resolve().parents[2] / 'organisms/price-feed/example.toml'
    keyboard, terminal = os.openpty()
    with subprocess.Popen(['setsid', '--ctty', PROGRAM, 'up', example, '--dir', 'typed', '--json', '--source',
                           'price-feed.example=-'], stdin=terminal, stdout=subprocess.PIPE) as up:
        try:
            assert any(json.loads(line)['event'] == 'ready' for line in up.stdout)
            os.write(keyboard, price(1).encode())
            driver_reaches('typed/price-feed.example-1', committed=1)
            os.write(keyboard, b'\x03')
            assert up.wait(PATIENCE) == 0
        finally:
            up.kill()


def first_process():
    """as process 1 it reaps orphans, and passes on SIGTERM and the exit status"""
    container = ('unshare', '--map-root-user', '--pid', '--kill-child')
    if subprocess.run([*container, 'true'], capture_output=True).returncode != 0:
        raise Missing('no PID namespaces for this user')
    source = 'exec:orphan=$(sleep 200 >&- & echo $!); kill $orphan; while kill -0 $orphan; do sleep 0.1; done; echo'
    with feed('first', source, under=container, stderr=subprocess.DEVNULL) as outer:
        driver_reaches('first', lines=1)
        os.kill(int(pathlib.Path(f'/proc/{outer.pid}/task/{outer.pid}/children').read_text()), signal.SIGTERM)
        assert outer.wait(PATIENCE) == 0
    assert subprocess.run([*container, PROGRAM, 'node'], capture_output=True).returncode == 2


def mounted_key():
    """a key may have mode 0440 if root owns it"""
    output(PROGRAM, 'key', 'new', 'mounted.key')
    for mode, status in ((0o440, 0 if os.geteuid() == 0 else 2), (0o444, 2), (0o460, 2)):
        os.chmod('mounted.key', mode)
        assert subprocess.run([PROGRAM, 'key', 'show', 'mounted.key'], capture_output=True).returncode == status


main(rerun, orphans, resumed, unread_log, crowded, typed, first_process, mounted_key)
