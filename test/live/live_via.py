#!/usr/bin/env python3
"""Hosts that have only a relay, on loopback; they advertise no address, so nobody dials them. Speaks TAP.

  live_via.py COALITION
"""
import http.client
import json
import sys
import tempfile
from pathlib import Path

from tap import free_port, play, until
from via_story import MAP, ORIGIN, Story, found, replacement

NOBODY = 'ab' * 32


def founding(s: Story) -> None:
    """four hosts without an address start, and a client with their handshake writes"""
    found(s, 'relay1')


def one_relay(s: Story) -> None:
    """`committee` and `doctor` warn of the only relay, and succeed"""
    warning = f'without the relay {s.via["relay1"][:16]}'
    assert warning in s.must('desk', 'committee', 'site', '--component', 'notes').stderr
    assert warning in s.must('desk', 'doctor', 'site').stdout


def refusals(s: Story) -> None:
    """a relay follows no roster that one key could forge, and takes no secret for a peer id"""
    s.must('north', 'compose', 'organism', 'lone', 'map.toml', '--key', 'operator.key', '--hosts', 'north.host', '-o', 'lone.toml')
    s.refuses('one key could forge', 'relay1', 'relay', 'relay1', '--allow', 'lone.toml')
    s.must('north', 'compose', 'coalition', 'other', 'lone.toml', '--module', 'atlas', '--key', 'operator.key',
           '--hosts', 'north.host', 'south.host', 'west.host', '-o', 'other.json')
    assert 'are allowed: 2.' in s.must('relay1', 'relay', 'relay1', '--allow', 'other.json').stdout, 'only its modules count'
    assert 'are allowed: 1.' in s.must('relay1', 'relay', 'relay1', '--deny', 'other.json').stdout
    s.refuses('expected what', 'relay1', 'relay', 'relay1', '--allow', 'operator.key')
    assert 'hosts: 1.' in s.must('relay1', 'relay', 'relay1', '--allow', 'north.host').stdout
    assert 'hosts: 0.' in s.must('relay1', 'relay', 'relay1', '--deny', 'north.host').stdout
    s.refuses('coalition relay', 'north', 'host', 'init', '--via', 'relay.example', '--dir', 'never')
    s.refuses('nobody could reach', 'west', 'host', 'address', 'west', '--drop-via', s.via['relay1'])
    s.refuses('no such relay', 'west', 'host', 'address', 'west', '--drop-via', NOBODY)


def pages(s: Story) -> None:
    """a relay accepts the pages of --origin, and no others"""
    for origin, status in (ORIGIN, 101), ('https://other.example', 403):
        link = http.client.HTTPConnection(s.at['relay1'])
        link.request('GET', '/', headers={'Origin': origin, 'Connection': 'Upgrade', 'Upgrade': 'websocket',
                                          'Sec-WebSocket-Version': '13', 'Sec-WebSocket-Key': 'A' * 22 + '=='})
        assert link.getresponse().status == status
        link.close()


def private_addresses(s: Story) -> None:
    """`handshake` warns if only a private network can dial its addresses"""
    for peers, warns in ('', True), (f'"{NOBODY}@relay.example:7700"', False):
        (s.dir / 'lan.toml').write_text(f'peers = [{peers}]\ncommittee = ["{"cd" * 32}@192.168.1.2:7700"]\n{MAP}')
        assert ('is private' in s.must('desk', 'handshake', 'lan.toml', '-o', 'lan').stderr) == warns


def changed_routes(s: Story) -> None:
    """one host's new relay reaches the others' handshakes, and a lone wss:// address gets a warning"""
    added, url = f'{NOBODY}@127.0.0.1:{free_port()}', f'wss://127.0.0.1:{free_port()}/west'
    s.stop('west')
    assert added in json.loads(s.must('west', 'host', 'address', 'west', url, '--via', added, '--json').stdout)['via']
    s.start_host('west')
    until(lambda: added in s.handshake('north', 'north')['peers'], 'the new relay')
    assert added in s.handshake('desk', 'site', '--follow')['peers']
    warning = s.must('north', 'handshake', 'north', '-o', 'probe').stderr
    assert 'no wss:// address' in warning and 'south' in warning and 'west' not in warning, warning
    s.refuses('has this address', 'five', 'host', 'join', 'probe', '--at', url, '--name', 'six', '--dir', 'six')


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        s = Story(Path(folder), lambda _, *words: list(words), {'relay1': f'127.0.0.1:{free_port()}'},
                  lambda: ['--listen', f'127.0.0.1:{free_port()}'], ['map.toml'])
        try:
            failed = play([founding, one_relay, refusals, pages, private_addresses, changed_routes, replacement], s, go_on=False)
        finally:
            s.stop(*s.running)
    sys.exit(1 if failed else 0)


if __name__ == '__main__':
    main()
