#!/usr/bin/env python3
"""zipnet and unseal alone, by the commands and the Python client that a user has.

  live_zipnet.py PROGRAM

Speaks TAP.
"""
import fcntl
import json
import os
import re
import select
import socket
import struct
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import coalition
from apart import leave, loopback_up
from frame import facts, main, refused, run, until
from coalition.zipnet import Client
from service_bed import Running, shifted_clock, stored_bytes
from tap import Missing

PATIENCE = 200
ORDER = b'a text that only the pool may show'
REFUND = '0x' + '11' * 20
REMOTE = '192.0.2.1'  # loopback addresses are never proxied
SIOCSIFADDR = 0x8916


def new(folder):
    facts('lattice', 'new', 'mix', '--only', 'zipnet,unseal', '--payload', 256, '-o', Path(folder, 'mix'))
    return Path(folder, 'mix')


def item(agent, file, component, stream, slot):
    """The slot's commit."""
    feed = agent.bind_file(file, component).open(stream, PATIENCE)
    while (found := feed.next(PATIENCE).value)['slot'] < slot:
        pass
    return found


def hold_ceremony(mix):
    """Gives unseal a new key, as three operators would."""
    def member(i):
        return mix / 'unseal.toml', 'unseal', '--key', mix / f'seats/member-{i}.key'

    deals = [mix / f'{i}.deal' for i in (1, 2, 3)]
    for i, deal in enumerate(deals, 1):
        facts('lattice', 'deal', *member(i), '-o', deal)
    deals[0].write_bytes(b'\xef\xbb\xbf' + deals[0].read_bytes().replace(b'\n', b'\r\n'))
    refused(1, 'is missing', 'lattice', 'join', *member(1), *deals[:2], '-o', mix / 'seat')
    refused(1, 'attempt', 'lattice', 'join', *member(1), *deals, '--attempt', 2, '-o', mix / 'seat')
    keys = set()
    for i in (1, 2, 3):
        seat = mix / f'seats/member-{i}.unseal.seat'
        seat.unlink()
        keys.add(run('lattice', 'join', *member(i), *reversed(deals), '-o', seat)[1])
        assert seat.stat().st_mode & 0o777 == 0o600
    (key,) = keys
    edit(mix / 'unseal.toml', r'^key = .*\n', key)


def edit(path, pattern, replacement):
    text, n = re.subn(pattern, replacement, path.read_text(), flags=re.M)
    assert n, pattern
    path.write_text(text)


def files(folder):
    """new refuses what cannot work and replaces nothing; check names what does not fit"""
    mix = new(folder)
    refused(1, 'exists', 'lattice', 'new', 'mix', '--only', 'zipnet', '-o', mix)
    refused(2, '256 to 4096', 'lattice', 'new', 'mix', '--only', 'zipnet', '--payload', 9000, '-o', mix / 'other')
    assert facts('lattice', 'check', mix / 'coalition.toml')['problems'] == []
    (mix / 'mistyped.toml').write_text('schema_version = 1\nkind = "Lattice"\n')
    refused(2, 'expected "organism", "lattice"', 'lattice', 'check', mix / 'mistyped.toml')
    dh = facts('lattice', 'seat', 'zipnet', 1, '-o', mix / 'server.seat')['public']
    edit(mix / 'coalition.toml', r'^content_hash.*\n', '')
    edit(mix / 'zipnet.toml', r'dh = "\w+" },\n]', f'dh = "{dh}" }},\n]')
    report = facts('lattice', 'check', mix / 'coalition.toml', status=1)
    assert report['problems'] == ['unseal: zipnet.deployment must be ' + report['organisms'][0]['deployment']]


def failed_proxy(folder):
    """a client whose proxy fails says so, and connects directly only if that is allowed"""
    if not leave():
        raise Missing('this user may not create a network namespace')
    loopback_up()
    mix = new(folder)
    with socket.socket() as server:
        fcntl.ioctl(server, SIOCSIFADDR, struct.pack('16sH2x4s16x', b'lo:1', socket.AF_INET, socket.inet_aton(REMOTE)))
        server.bind((REMOTE, 7700))
        server.listen()

        def dialed():
            return bool(select.select([server], [], [], 0)[0])

        for file in mix.glob('*.toml'):
            file.write_text(re.sub(r'@127.0.0.1:\d+', f'@{REMOTE}:7700', file.read_text()))
        for scheme, more in ('http', {}), ('https', {}), ('http', {'COALITION_PROXY_FALLBACK': '1'}):
            with patch.dict(os.environ, more, https_proxy=f'{scheme}://127.0.0.1:1', no_proxy='', NO_PROXY=''), \
                    Client(mix / 'coalition.toml') as client:
                until(lambda: dialed() or (not more and 'proxy' in client.status()['why']), 'an attempt to connect')
                assert dialed() == bool(more), scheme


def messages(folder):
    """after a ceremony of files, orders and messages come out, also after -9; no log has an order"""
    mix = new(folder)
    file = mix / 'coalition.toml'
    hold_ceremony(mix)
    edit(file, r'^content_hash.*\n', '')
    with Running(folder, file, '--with', mix / 'zipnet.toml', '--with', mix / 'unseal.toml') as up, \
            coalition.Agent() as agent, Client(file) as client:
        refused(2, 'needs a payload', 'lattice', 'send', file, '00' * 200)
        slot = facts('lattice', 'send', file, '0x' + ORDER.hex(), '--refund', REFUND, '--timeout', 110)['slot']
        assert [o['tx'] for o in item(agent, file, 'unseal', 'pool', slot)['orders']] == [ORDER]
        assert [o['state'] for o in facts('lattice', 'slot', file, slot)['organisms']] == ['done', 'done']
        assert facts('lattice', 'slot', up.dir, slot + 9999)['stands_at'] == 'zipnet'
        hasty = subprocess.run([sys.argv[1], 'lattice', 'slot', file, '--json', '--timeout', str(PATIENCE)], check=True,
                               env=shifted_clock(f'{up.dir}.shift', 86400), capture_output=True, text=True)
        assert slot <= json.loads(hasty.stdout)['slot'] <= facts('lattice', 'slot', file)['slot'], hasty

        up.kill(['mix.zipnet-1', 'mix.zipnet.aggregator-1'])
        slot = client.send(lambda: b'in the clear', PATIENCE)
        assert item(agent, file, 'zipnet', 'broadcasts', slot)['items'] == [b'in the clear'.ljust(256, b'\0')]
        until(lambda: item(agent, file, 'unseal', 'pool', client.order(ORDER, timeout=PATIENCE))['orders'], 'a pool')

        stored = stored_bytes(Path(up.dir, 'mix.zipnet-2'))
        assert b'in the clear' in stored and ORDER not in stored
    assert facts('replay', up.dir)['evidence']['pointers'] > 0  # logs that grow would be read at different slots


main(files, failed_proxy, messages)
