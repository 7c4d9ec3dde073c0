#!/usr/bin/env python3
"""Owners remove a member of four without a leader. Speaks TAP.

  live_removal.py PROGRAM
"""
import json
import re
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from live_bed import PROGRAM, ask, run
from owners_bed import WAIT, play_on_owners, refused
from tap import PATIENCE


def command(o, host, *words):
    return ('committee', o.file, '--force', '--key', o.key(host), *words)


def begin(o, host, *words, typed=''):
    process = subprocess.Popen([PROGRAM, *map(str, command(o, host, *words, *WAIT))], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    return process, typed


def ends(*begun):
    """Status, output and complaints of each."""
    try:
        for process, typed in begun:
            process.stdin.write(typed)
            process.stdin.close()
        return [(process.wait(PATIENCE), process.stdout.read(), process.stderr.read()) for process, _ in begun]
    finally:
        for process, _ in begun:
            process.kill()
            process.wait()


def mistakes(o):
    """wrong keys and rosters are refused, and one owner alone changes nothing"""
    o.start('abcd', '--found')
    o.put('before', 'certified')
    o.healthy()
    refused('your own member', *command(o, 'operator', '--remove', o.peer['d']))
    refused('3 to 15 members', *command(o, 'a', '--remove', o.peer['c'], '--remove', o.peer['d']))
    refused('go with --force', 'committee', o.file, '--yes')
    status, out, err = run(*command(o, 'a', '--remove', o.peer['d'], '--timeout', '1'))
    assert status == 3 and '1 of the 3 owners' in err and 'withdrawn' in err, (out, err)
    o.put('before', 'still')


def replaced(o):
    """three owners replace the leader, which hangs: one is asked, one names the order, one says --yes"""
    leader = {peer: host for host, peer in o.peer.items()}[o.healthy()['leader']]
    o.rest = x, y, z = [host for host in 'abcd' if host != leader]
    o.running[leader].send_signal(signal.SIGSTOP)
    o.start('e')
    change = ('--remove', o.peer[leader], '--add', o.peer['e'])
    shown = ends(*(begin(o, host, *change) for host in o.rest))
    orders = {re.search(r'^order (\w{64})$', out, re.M)[1] for _, out, _ in shown}
    assert len(orders) == 1 and all(status == 1 and '--order' in err for status, _, err in shown), shown
    refused('not the order', *command(o, x, *change, '--order', '0' * 64))
    done = ends(begin(o, x, *change, typed='y\n'), begin(o, y, *change, '--order', *orders),
                begin(o, z, *change, '--yes', '--json'))
    assert [status for status, _, _ in done] == [0, 0, 0], done
    assert f'leaves  {o.peer[leader]}' in done[0][1] and 'Confirm?' in done[0][2]
    assert json.loads(done[2][1]) == {'epoch': 2, 'roster': sorted(o.peer[host] for host in (x, y, z, 'e'))}
    o.running[leader].send_signal(signal.SIGCONT)
    o.shows('before', 'still')
    o.put('after', 'certified')
    assert o.healthy()['epoch'] == 2
    assert ask(*command(o, x, *change))['epoch'] == 2
    o.stop(leader)


def away(o):
    """the newcomer's owner takes part in a second order, which a member misses; all outlast a restart"""
    x, y, z = o.rest
    o.stop(x)
    done = ends(*(begin(o, host, '--yes') for host in (y, z, 'e')))
    assert [status for status, _, _ in done] == [0, 0, 0], done
    o.start(x)
    assert o.healthy()['epoch'] == 3
    o.stop(y + z + 'e' + x)
    o.start(x + y + 'e')
    o.shows('after', 'certified')
    o.put('last', 'certified')


sys.exit(1 if play_on_owners([mistakes, replaced, away], 'abcd', 'trust = "majority"\n') else 0)
