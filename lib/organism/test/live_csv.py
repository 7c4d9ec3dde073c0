"""`call --csv` and `get --csv` on real members: live_csv.py ROWS [million]. Speaks TAP.

The organism refuses a row that is lost, repeated or out of order."""
import fcntl
import filecmp
import os
import random
import resource
import signal
import struct
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import program
from frame import PATIENCE, PROGRAM, facts, main, refused, run, until, write
from service_bed import Running, organism

from coalition import Agent, MosaikError

WAIT = '--timeout', str(int(PATIENCE))
MAJORITY = 'trust = "majority"'
HEADER = 'key,value.name,value.memo,value.sold,value.size.high,value.size.low,value.tags\n'
# Each text, and its cell in an export.
TEXTS = {'=1+1': "'=1+1", '+1': "'+1", '-1': "'-1", '@a': "'@a", '\t=a': '"\'\t=a"', '\r=a': '"\'\r=a"', ' =a': '"\' =a"',
         '＝a': "'＝a", "'=a": "''=a", "'": "''", "'Tis": "'Tis", '': "'", 'null': "'null", 'a,"b"\r\nc': '"a,""b""\r\nc"',
         ' a ': '" a "', 'é\x1b': 'é\x1b', '007': '007', '[1]': '[1]'}
CARDS = f'''#!{sys.executable}
from dataclasses import dataclass
from typing import Optional
from coalition.organism import Map, Organism, command, u32

@dataclass(frozen=True)
class Terms:
    label: str = 'plain'
    checked: bool = True
    daily: Optional[u32] = 500

class Cards(Organism):
    cards: Map[str, Terms]

    @command
    def issue(self, name: str, terms: Terms) -> None:
        self.cards[name] = terms

Cards.main()
'''


@contextmanager
def running(folder: str, keys: str = '') -> Iterator[Running]:
    with Running(folder, organism(folder, 'rows', 'rows', keys=keys)) as up:
        up.wait_for_clocks()
        yield up


def notes(folder: str, n: int) -> str:
    path = os.path.join(folder, 'notes.csv')
    with open(path, 'w', encoding='utf-8') as f:
        f.write('key,value\n')
        f.writelines(f'{i},note {i}\n' for i in range(n))
    return path


def exported(up: Running, name: str, *more: str) -> bytes:
    return subprocess.run([PROGRAM, 'get', up.dir, '--map', name, '--csv', *WAIT, *more], check=True, capture_output=True).stdout


def generation(path: str) -> int:
    """How often the progress was saved."""
    def of(copy: bytes) -> int:
        low, high = struct.unpack_from('BB', copy.ljust(32, b'\0'), 21)
        return int(low if low < 128 else low - 128 + 128 * high)
    progress = Path(path + '.progress')
    copies = progress.read_bytes() if progress.exists() else b''
    return max(of(copies[:4096]), of(copies[4096:8192]))


@contextmanager
def importing(up: Running, path: str, saves: int) -> Iterator['subprocess.Popen[str]']:
    """An import that has saved its progress that many times more."""
    wanted = generation(path) + saves
    with subprocess.Popen([PROGRAM, 'call', up.dir, 'note', '--csv', path, *WAIT], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as p:
        try:
            while generation(path) < wanted:
                assert p.poll() is None, p.communicate()
                os.sched_yield()
            yield p
        finally:
            p.kill()


def finish(up: Running, path: str, n: int) -> None:
    assert facts('call', up.dir, 'note', '--csv', path, *WAIT) == {'applied': n, 'refused': 0}
    assert exported(up, 'notes') == Path(path).read_bytes()


def interrupted(folder: str, keys: str) -> None:
    n, seeded = 20_000, random.Random(121)
    path = notes(folder, n)
    with running(folder, keys) as up:
        for _ in range(4):
            with importing(up, path, seeded.randint(1, 3)):
                pass
        with importing(up, path, 2) as p:
            p.send_signal(signal.SIGINT)
            assert 'interrupted after' in p.communicate()[1] and p.returncode == 3
        with importing(up, path, 1) as p:
            up.kill([seeded.choice(sorted(up.members))])
            assert p.communicate()[0] == f'{n} applied, 0 refused\n'
        finish(up, path, n)
        assert not os.path.exists(path + '.progress.temporary-key')


def default_trust(folder: str) -> None:
    """an import that is killed, interrupted and loses a member applies each row once, in order"""
    interrupted(folder, '')


def majority_trust(folder: str) -> None:
    """the same holds for signed commands"""
    interrupted(folder, MAJORITY)


def round_trip(folder: str) -> None:
    """an export has no formula, and its import gives the same values"""
    rows = HEADER + ''.join(f'{i},{cell},{cell},true,{2**64 - 1},{-2**63},"[""=a"",""""]"\n' for i, cell in enumerate(TEXTS.values()))
    rows += f'{len(TEXTS)},a,null,false,0,-5,[]\n'
    with running(folder) as up:
        assert facts('call', up.dir, 'add', '--csv', write(folder, 'items.csv', rows), *WAIT)['refused'] == 0
        values = [e['value'] for e in facts('get', up.dir, '--map', 'items', *WAIT)['entries']]
        assert [(v['name'], v['memo']) for v in values] == [*zip(TEXTS, TEXTS), ('a', None)], values
        assert values[0]['size'] == {'high': str(2**64 - 1), 'low': str(-2**63)} and values[0]['tags'] == ['=a', '']
        assert exported(up, 'items') == rows.encode()
        assert exported(up, 'items', '--from', str(len(TEXTS))).decode() == HEADER + rows.splitlines(keepends=True)[-1]

        saved = '\ufeffsep=;\r\n Value ; KEY;\r\n"a;b";0;\r\n;;\r\n;1;\r\nlate;7;\r\n"c\nd";2;\r\n\r\n'
        words = 'call', up.dir, 'note', '--csv', write(folder, 'saved.csv', saved), *WAIT
        for _ in range(2):  # the second run sends nothing, or its rows would be refused
            status, out, lines = run(*words)
            assert (status, out) == (1, '3 applied, 1 refused\n') and any('line 6 was refused: out of turn' in s for s in lines), lines
        assert exported(up, 'notes') == b'key,value\n0,"a;b"\n1,\'\n2,"c\nd"\n'


def mistakes(folder: str) -> None:
    """a mistake anywhere in the file is named with its place, and nothing is sent; nor is a command that is too large"""
    good = HEADER + '0,a,,true,1,1,[]\n'
    with running(folder) as up:
        for text, part in (
                (good + '1,a,,true,1.8E+19,1,[]\n', 'scientific notation'),
                (good + '1,a,,true,-1,1,[]\n', 'line 3, column 5: value.size.high: the value is -1'),
                (good + '1,a,,true,,1,[]\n', 'line 3, column 5: value.size.high is empty'),
                (good + '1,a,,yes,1,1,[]\n', 'line 3, column 4'),
                (good + '1,a,,true,1,1,"[],""sold"":false"\n', 'line 3, column 7'),
                (good + '1,\0,,true,1,1,[]\n', 'NUL'),
                (good + '1,a\n', 'the row has 2 cells, and the header 7'),
                (good + '1,"a\n\n', "line 3, column 2: this cell's opening quote"),
                ((good + '1,é').encode('cp1252'), 'line 3, column 2: this is not UTF-8'),
                (good.encode('utf-16'), 'UTF-16'),
                ('key,colour\n', 'line 1, column 2: "colour" is no argument'),
                ('key,value,value.name\n', 'column 2 gives value.name too'),
                ('', 'is empty')):
            refused(2, part, 'call', up.dir, 'add', '--csv', write(folder, 'bad.csv', text))
        assert exported(up, 'items').decode() == HEADER and not list(Path(folder).glob('bad.csv.*'))
        with Agent() as agent:
            try:
                agent.bind_file(up.dir).wait(PATIENCE).execute(bytes(300_000))
            except MosaikError as e:
                assert '300000 bytes; at most 262144' in str(e), e
            else:
                raise AssertionError('it was sent')


def guards(folder: str) -> None:
    """a resumed import notices another file, key, command, committee or import, and rows in doubt are named"""
    path, other = notes(folder, 20_000), os.path.join(folder, 'other')
    os.mkdir(other)
    with running(folder, MAJORITY) as up, running(other, MAJORITY) as stranger:
        words = 'call', up.dir, 'note', '--csv', path, *WAIT
        with importing(up, path, 2):
            pass
        refused(2, 'with another key', *words, '--key', up.key)
        refused(2, 'without --from-line', *words, '--from-line', 3)
        with open(path + '.progress', 'rb') as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            refused(1, 'another import is using', *words)
        notes(folder, 20_001)
        refused(2, 'a file that has changed', *words)
        notes(folder, 20_000)
        # To this committee the series is as unknown as one that has expired.
        status, _, lines = run('call', stranger.dir, *words[2:])
        assert status != 0 and 'it is unknown whether the rows in lines' in lines[-1], lines
        with importing(up, path, 1) as p:
            p.send_signal(signal.SIGTERM)
            assert p.wait() == 3
        refused(2, 'with other members', 'call', stranger.dir, *words[2:])
        assert exported(stranger, 'notes') == b'key,value\n'
        refused(1, 'is damaged', *words, '--progress', write(folder, 'letter', 'Dear Ann'))

        done = exported(up, 'notes').count(b'\n') - 1
        assert facts(*words, '--from-line', done + 2, '--progress', path + '.rest') == {'applied': 20_000 - done, 'refused': 0}
        assert exported(up, 'notes') == Path(path).read_bytes()


def defaults(folder: str) -> None:
    """an author's default fills a missing column or an empty cell, but not `null` or the empty text"""
    rows = write(folder, 'cards.csv', "name,terms.label,terms.daily\na,,\nb,',null\n")
    program.use_program(write(folder, 'cards.py', CARDS, 0o755))
    try:
        with Running(folder, organism(folder, 'cards', 'cards')) as up:
            up.wait_for_clocks()
            facts('call', up.dir, 'issue', '--csv', rows, *WAIT)
            assert run('get', up.dir, '--csv', *WAIT)[1] == "key,value.label,value.checked,value.daily\na,plain,true,500\nb,',true,null\n"
    finally:
        program.use_program(PROGRAM)


def built_in(folder: str) -> None:
    """a built-in service takes rows too"""
    with program.Up(folder) as up:
        peer = facts('key', 'new', os.path.join(folder, 'a.key'))['peer']
        rows = write(folder, 'forged.csv', f'member,operator,version,signature\n{peer},{peer},1,{"0" * 128}\n')
        assert facts('call', up.dir, 'atlas', 'set-operator', '--csv', rows, '--key', up.key, *WAIT, status=1)['refused'] == 1


def cpu_s(up: Running) -> float:
    """Of the members, and of the clients that have ended."""
    ticks = sum(int(field) for m in up.members
                for field in Path(f'/proc/{up.pid(m)}/stat').read_text(encoding='utf-8').rpartition(')')[2].split()[11:13])
    clients = resource.getrusage(resource.RUSAGE_CHILDREN)
    return ticks / os.sysconf('SC_CLK_TCK') + clients.ru_utime + clients.ru_stime


def million(folder: str) -> None:
    """a million rows are imported and exported unchanged, with one interruption"""
    for n in 100_000, 1_000_000:
        here = os.path.join(folder, str(n))
        os.mkdir(here)
        path, copy = notes(here, n), os.path.join(here, 'copy.csv')
        with running(here) as up, open(copy, 'wb') as out:
            before = cpu_s(up)
            with importing(up, path, 1):
                until(lambda path=path, n=n: generation(path) > n // 1024, 'a quarter of the rows')
            with subprocess.Popen([PROGRAM, 'call', up.dir, 'note', '--csv', path, *WAIT], stdout=subprocess.PIPE, text=True) as p:
                assert p.stdout is not None and p.stdout.read() == f'{n} applied, 0 refused\n'
                peak = os.wait4(p.pid, 0)[2].ru_maxrss
            imported = cpu_s(up)
            subprocess.run([PROGRAM, 'get', up.dir, '--map', 'notes', '--csv', '--timeout', '600'], check=True, stdout=out)
            print(f'# {n} rows: import {imported - before:.1f} CPU s, {peak} KiB; export {cpu_s(up) - imported:.1f} CPU s')
            assert filecmp.cmp(path, copy, shallow=False)


main(*([million] if 'million' in sys.argv[2:] else
       [round_trip, mistakes, defaults, built_in, default_trust, majority_trust, guards]))
