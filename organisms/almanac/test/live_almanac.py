#!/usr/bin/env python3
"""Almanac as real processes: its commands, Python, the example that joins, and a retirement at a tick.

  live_almanac.py PROGRAM
"""
import itertools
import json
import runpy
import signal
import time
from pathlib import Path

import coalition
from frame import PATIENCE, ROOT, facts, main, refused, run, until, write
from coalition.almanac import Almanac
from service_bed import Running

WAIT = ('--timeout', int(PATIENCE))
EXAMPLES = Path(ROOT, 'examples')
ONE = f'committee = ["{"1" * 64}@127.0.0.1:1"]\n'  # `up` then runs one member


def looks_up(folder):
    """ticks are followed and looked up, and two feeds are joined on them"""
    feeds = [word for name in ('east', 'west') for word in (
        '--with', f'{ROOT}/organisms/correlate/example/{name}.toml', '--source', f'feed.{name}=exec:{EXAMPLES}/prices')]
    with Running(folder, str(EXAMPLES / 'join_on_ticks.toml'), *feeds) as up, coalition.Agent() as agent:
        lines = run('almanac', 'tail', up.dir, '--oldest', '-n', 3, '--json', *WAIT)[1].splitlines()
        ticks = [json.loads(line) for line in lines]
        assert [t['seq'] for t in ticks] == [1, 2, 3]
        second = facts('almanac', 'get', up.dir, '--tick', 2, *WAIT)
        assert second['max_ms'] == max(o['unix_ms'] for o in ticks[1]['observed_at'])
        assert facts('almanac', 'get', up.dir, '--at', second['time_ms'] + 1, *WAIT)['seq'] == 3
        refused(1, 'there is no tick 9999999', 'almanac', 'get', up.dir, '--tick', 9999999, *WAIT)

        almanac = Almanac(agent.bind_file(up.dir, 'almanac'), timeout=PATIENCE)
        assert vars(almanac.bracket(2)) == second
        example = runpy.run_path(str(EXAMPLES / 'join_on_ticks.py'))
        east, west, again = (agent.bind_file(up.dir, role).open('EUR/USD', PATIENCE) for role in ('east', 'west', 'west'))
        rows = example['joined'](*(example['closing'](example['on_ticks'](feed, almanac)) for feed in (east, west)))
        seq, _, price = list(itertools.islice(rows, 3))[-1]
        end_ms = almanac.bracket(seq).time_ms
        *_, last = itertools.takewhile(lambda item: item.value['timestamp_ms'] <= end_ms, again.items(PATIENCE))
        assert price.scaleb(5) == last.value['price']['mantissa']


def retires(folder):
    """a retirement takes effect at its tick and no sooner, and stays so without the Almanac"""
    text = Path(ROOT, 'organisms/atlas/example.toml').read_text()
    file = write(folder, 'both.toml', f'{text}{ONE}[almanac]\ninstance = "a"\ncadence_ms = 100\nacl = []\n{ONE}')
    ids = facts('freeze', file)
    with Running(folder, file) as up:
        def get():
            return run('atlas', 'get', up.file, ids['organisms'][0]['stable_id'], *WAIT)

        for lead in (10, 100, 1000):  # ticks; a longer lead where the machine is slow
            before = facts('almanac', 'tail', up.file, '-n', 1, *WAIT)
            up.signal('almanac-1', signal.SIGSTOP)
            if time.time() * 1000 - before['observed_at'][0]['unix_ms'] < lead * 40:
                break
            up.signal('almanac-1', signal.SIGCONT)
        tick = before['seq'] + lead
        facts('retire', up.file, 'atlas', '--reason', 'retired', '--key', up.key, *WAIT,
              '--at', f'tick:{ids["modules"]["almanac"]["module_id"]}:{tick}')
        assert (got := get())[0] == 0, got
        up.signal('almanac-1', signal.SIGCONT)
        until(lambda: 'retired' in str(get()[2]), 'the retirement to take effect')
        assert facts('almanac', 'get', up.file, *WAIT)['seq'] >= tick
        up.signal('almanac-1', signal.SIGSTOP)
        up.kill(['atlas-1'])
        until(lambda: 'retired' in str(get()[2]), 'the member to remember')


main(looks_up, retires)
