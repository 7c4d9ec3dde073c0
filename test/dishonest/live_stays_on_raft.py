#!/usr/bin/env python3
"""Owners see which host keeps their committee on Raft, and get past it. Speaks TAP.

  live_stays_on_raft.py PROGRAM DISHONEST
"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from dishonest_bed import found, honest
from hosts_bed import FILE, Hosts, ask, must, play_on_hosts, put
from tap import PATIENCE, until


def doctor() -> str:
    return ' '.join(must('doctor', FILE).split())


def blamed() -> list[str]:
    return [fault['host_name'] for fault in ask('status', FILE)['spanned'][0]['faults'] if fault['kind'] == 'blocks_switch']


def poses_as_older(h: Hosts) -> None:
    """a host that poses as an older one is named, although it answers as an upgraded one"""
    marks = [Path(f'host{i}.misbehaviour.older') for i in range(4)]
    for mark in marks:
        mark.touch()
    found(h, 4, liars=1)
    (liar,) = h.program
    put('first')
    seen = ask('committee', FILE)
    assert (seen['ordering'], seen['switch_awaits']) == ('raft', []), seen
    until(lambda: blamed() == [liar], 'the liar to be named')
    said = doctor()
    assert f'{liar} ({h.peer[liar][:16]}) keeps the committee on Raft' in said, said
    assert f'--replaces {liar}' in said and f'--force --remove {h.peer[liar][:16]}' in said, said
    assert not any(h.peer[host][:16] in said for host in honest(h)), said


def accuses_another(h: Hosts) -> None:
    """a host that only one member accuses is named together with that member"""
    (liar,), victim = h.program, honest(h)[0]
    path = Path(f'{liar}.misbehaviour.json')
    path.write_text(json.dumps({'switch_awaits': [{'peer': h.peer[victim], 'must': 'return'}]}), encoding='utf-8')
    said = doctor()
    assert f'by the word of {liar} ({h.peer[liar][:16]}) alone' in said and f'--replaces {victim}' not in said, said
    path.unlink()


def replaced(h: Hosts) -> None:
    """once the owners have replaced it as advised, the committee switches"""
    (liar,), others = h.program, honest(h)
    proposal = h.join('newcomer', '--replaces', liar).split()[-1]
    with ThreadPoolExecutor(len(others)) as pool:
        list(pool.map(lambda owner: must('host', 'agree', owner, proposal, '--timeout', PATIENCE), others))
    until(lambda: h.own('newcomer').get('ordering') == 'simplex', 'the switch')
    put('last')


sys.exit(play_on_hosts([poses_as_older, accuses_another, replaced]))
