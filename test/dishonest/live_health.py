#!/usr/bin/env python3
"""What an owner's commands say beside hosts that are late or do not sign, while nobody writes. Speaks TAP.

  live_health.py PROGRAM DISHONEST
"""
import json
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from dishonest_bed import found, honest
from hosts_bed import FILE, Hosts, ask, misbehave, must, play_on_hosts, put
from monitor_bed import fetch
from program import run
from tap import note, until

COMMANDS = 'status', 'committee', 'doctor'


def checks(target: str) -> list[Any]:
    with ThreadPoolExecutor(len(COMMANDS)) as pool:
        return list(pool.map(lambda command: run(command, target), COMMANDS))


def words(done: Any) -> str:
    return ' '.join((done.out + done.err).split())


def faults() -> list[tuple[str, str]]:
    return [(fault['kind'], fault.get('host_name')) for fault in ask('status', FILE)['spanned'][0]['faults']]


def page(h: Hosts, path: str) -> Any:
    return fetch(f'http://127.0.0.1:{h.port[honest(h)[0]] + 1}{path}')


def healthy(h: Hosts) -> None:
    """a healthy committee passes without a key, and its data stays as it is"""
    found(h, 4, liars=2)
    put('first')
    before, began = h.own(honest(h)[0]), time.monotonic()
    for done in checks(FILE):
        assert done.status == 0 and not re.search('warning:|does not sign|is slow', done.out), done
    note(f'the three commands took {time.monotonic() - began:.2f} s')
    until(lambda: must('status', FILE) and h.own(honest(h)[0])['applied'] > before['applied'], 'a probe')
    until(lambda: ask('status', FILE)['spanned'][0]['lag'] == 0, 'an idle committee without lag')
    assert h.own(honest(h)[0])['commits'] == before['commits']


def late(h: Hosts) -> None:
    """a host whose votes are late is called slow, and nobody is told to replace it"""
    liar = next(iter(h.program))
    misbehave(liar, 'late')
    until(lambda: [put('late'), faults()][1] == [('slow', liar)], 'the warning')
    for done in checks(FILE):
        assert done.status == 0 and re.search(rf'{liar} \(\w+\) is slow: .* arrive \d+ ms late', words(done)), done
        assert not re.search('replace|faulty', words(done)), done
    misbehave(liar, '')
    until(lambda: [put('timely'), faults()][1] == [], 'the warning to end')


def unsigned(h: Hosts) -> None:
    """one host that does not sign is a warning, leaves none to spare, and its own report blames nobody"""
    liar, victim = next(iter(h.program)), honest(h)[0]
    slander = [{'peer': h.peer[victim], 'verdict': 'not_signing', 'invalid': True, 'floods': 'it does', 'linked': True}]
    Path(f'{liar}.misbehaviour.json').write_text(json.dumps({'conduct': slander, 'probe': 'reading'}), encoding='utf-8')
    misbehave(liar, 'abstains')
    until(lambda: faults() == [('not_signing', liar)], 'the warning')
    for command, done in zip(COMMANDS, checks(victim)):
        assert done.status == int(command == 'committee'), done
        assert re.search(rf'{liar} \(\w+\) does not sign.*--replaces {liar}', words(done)), done
        assert 'can spare' not in done.out and f'--replaces {victim}' not in words(done), done
    assert re.findall(r'(?m)^coalition_component_member_not_signing{.*owner="(\w+)"} 1$', page(h, '/metrics')[1]) == [liar]


def stalled(h: Hosts) -> None:
    """with two, the first run of each command fails and names both, although they report no stall"""
    for liar in h.program:
        Path(f'{liar}.misbehaviour.json').write_text('{"probe": null, "stall": null, "conduct": [], "certifies": true}', encoding='utf-8')
        misbehave(liar, 'abstains')
    until(lambda: 'within --timeout' in must('status', FILE, '--timeout', 1), 'a probe that does not end')
    for done in checks(honest(h)[0]):
        named = re.search(r'writes are blocked: .*? because (\w+) \(\w+\) and (\w+) \(\w+\) do not sign', words(done))
        assert done.status == 1 and named and set(named.groups()) == set(h.program), done
        assert 'nothing waits' not in done.out, done
    assert page(h, '/readyz')[0] == 503
    assert re.search(r'(?m)^coalition_component_writes_blocked\{.*\} 1$', page(h, '/metrics')[1])


def restarted(h: Hosts) -> None:
    """all pass again once those hosts have restarted"""
    h.kill(*h.program)
    for liar in h.program:
        Path(f'{liar}.misbehaviour.json').unlink()
        misbehave(liar, '')
    h.start(*h.program)
    must('committee', FILE, '--wait')
    until(lambda: not faults(), 'the warnings to end')
    assert [done.status for done in checks(honest(h)[0])] == [0, 0, 0]


sys.exit(play_on_hosts([healthy, late, unsigned, stalled, restarted]))
