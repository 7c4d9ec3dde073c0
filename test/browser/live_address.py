"""What owners do to publish a web application: `host address` and `rotate --admit all`. The argument is PROGRAM."""
import re
import shutil
import sys
from pathlib import Path

from hosts_bed import FILE, Hosts, ask, must, play_on_hosts
from program import run
from tap import free_port, until

HOSTS = ['a', 'b', 'c']
# Nothing listens at these, and the tests stay on this machine.
URL = {host: f'wss://127.0.0.1:{free_port()}/{host}' for host in [*HOSTS, 'other']}


def published(host: str) -> list[str]:
    """The addresses in the handshake that this host writes."""
    shutil.rmtree('site')
    must('handshake', host, '-o', 'site')
    return re.findall(r'@((?:wss://)?127\.0\.0\.1:\d+(?:/\w+)?)', Path('site/handshake.json').read_text(encoding='utf-8'))


def restart(h: Hosts, host: str) -> None:
    h.kill(host)
    h.start(host)


def listed(h: Hosts) -> None:
    """without an address it lists the plain one, and says what is missing"""
    h.found(HOSTS, '--listed', '--readers')
    done = run('host', 'address', 'a')
    assert done.out == f'127.0.0.1:{h.port["a"]}\n' and 'no wss:// address' in done.err, done
    assert ask('host', 'address', 'a')['wss'] is None


def invalid(_: Hosts) -> None:
    """a wrong address changes nothing, and the error says what to write"""
    before = Path('a/node.toml').read_bytes()
    for url, advice in [('https://a.example/club', 'write wss://a.example/club'), ('ws://a.example', 'reverse proxy'),
                        ('a.example:7700', 'begin with wss://'), ('wss://', 'host or port'), ('wss://a.example:0', 'host or port'),
                        ('wss://me@a.example', 'user name'), ('wss://a.example/a?b', 'the path'), ('wss://a.example/"', 'the path'), ('', 'begin')]:
        done = run('host', 'address', 'a', url)
        assert done.status == 2 and advice in done.err, (url, done)
    assert 'does not advertise' in run('host', 'address', 'a', '--remove').err
    assert Path('a/node.toml').read_bytes() == before


def in_every_handshake(h: Hosts) -> None:
    """each host's next handshake has every address, after the plain one"""
    for host in HOSTS:
        said = must('host', 'address', host, URL[host])
        assert 'restart the node' in said and 'coalition handshake' in said, said
        restart(h, host)
    for host in HOSTS * 3:
        found = published(host)
        for other in HOSTS:
            assert found.index(f'127.0.0.1:{h.port[other]}') < found.index(URL[other]), found


def replaced(h: Hosts) -> None:
    """`host configure` keeps it, a second one replaces it, and a removed one leaves the handshake"""
    must('host', 'configure', FILE, '--force', *h.place('a'))
    assert ask('host', 'address', 'a')['wss'] == URL['a']
    assert ask('host', 'address', 'a', URL['other'])['addresses'] == [f'127.0.0.1:{h.port["a"]}', URL['other']]
    assert 'does not advertise' in run('host', 'address', 'a', '--remove', URL['a']).err
    assert ask('host', 'address', 'a', '--remove') == {'addresses': [f'127.0.0.1:{h.port["a"]}'], 'wss': None}
    restart(h, 'a')
    until(lambda: [url for url in published('b') if 'wss' in url and url not in (URL['b'], URL['c'])] == [], 'a handshake without it')


def comments(_: Hosts) -> None:
    """the owner's comments stay, also within the list"""
    text, file = Path('a/node.toml').read_text(encoding='utf-8'), Path('a/edited.toml')
    for line, plain in [('# one\nadvertise = "x.example:1" # two', ['x.example:1']), ('# one\n# two', None),
                        ('advertise = [\n  "x.example:1", # one\n  "y.example:1" # two\n]', ['x.example:1', 'y.example:1']),
                        ('advertise = ["wss://x.example", # one\n"x.example:1", "wss://y.example", # two\n]', ['x.example:1'])]:
        file.write_text(re.sub('advertise.*', line, text), encoding='utf-8')
        plain = plain or ask('host', 'address', file)['addresses']
        for words, added in ([URL['a']], [URL['a']]), ([URL['b']], [URL['b']]), (['--remove'], []):
            assert sorted(ask('host', 'address', file, *words)['addresses']) == sorted(plain + added), (line, words)
            assert all(comment in file.read_text(encoding='utf-8') for comment in ('# one', '# two')), (line, words)
    file.write_text(re.sub('advertise.*', 'advertise = "wss://x.example"', text), encoding='utf-8')
    assert 'no plain address' in run('host', 'address', file, '--remove').err
    file.write_text(re.sub('advertise.*', f'advertise = {[f"x.example:{n + 1}" for n in range(8)]}', text), encoding='utf-8')
    assert 'at most 8' in run('host', 'address', file, URL['a']).err


def admit_all(_: Hosts) -> None:
    """`rotate --admit all` lets a stranger read and write a private organism, and keeps the data and the addresses"""
    must('key', 'new', 'stranger.key')
    must('put', 'a', 'old', 'kept', '--key', 'operator.key')
    assert run('put', 'a', 'new', 'written', '--key', 'stranger.key').status != 0
    assert run('get', 'a', 'old').status != 0
    assert 'coalition rotate NODE' in run('writers', 'a', '--admit', 'all').err
    rotate = 'rotate', 'a', '--admit', 'all', '--key', 'operator.key', '--detach', '-o'
    must(*rotate, 'open')
    for host in HOSTS[:2]:
        must('host', 'agree', host, '--yes')
    until(lambda: 'the rotation is complete' in run(*rotate, 'open').out, 'the rotation')
    must('put', 'a', 'new', 'written', '--key', 'stranger.key')
    assert run('get', 'a', 'old').out == 'kept\n'
    assert 'everybody may write to notes already' in run(*rotate, 'again').err
    assert {URL['b'], URL['c']} <= set(published('a'))


if __name__ == '__main__':
    sys.exit(play_on_hosts([listed, invalid, in_every_handshake, replaced, comments, admit_all]))
