"""What a stop costs, and the status of seven hosts."""
import re
import subprocess

from hosts_bed import FILE, Hosts, ask, must, put, temporary_hosts
from program import PROGRAM, run
from tap import PATIENCE, play, until

NAMES = 'north', 'south', 'east', 'west', 'five', 'six', 'seven'


def healthy(h: Hosts) -> None:
    """the status of seven healthy hosts fits a screen of 24 by 80, and --verbose has the details"""
    h.found(list(NAMES), '--quorum', 'two-thirds')
    put('first')
    lines = must('status', 'north').splitlines()
    assert sum(1 + (len(line) - 1) // 80 for line in lines) <= 23, lines
    assert '7 of 7 members answered and vote' in lines[0] and all(any(line.startswith(f'node {name} ') for line in lines) for name in NAMES), lines
    assert must('status', 'north', '--verbose').count('members, ') >= len(NAMES)
    assert 'may stop now' in must('committee', '--may-stop', 'north')


def spare_hosts(h: Hosts) -> None:
    """a host may stop while a quorum of the others works, although the committee is not healthy"""
    h.kill('seven')
    assert run('committee', FILE).status == 1
    answer = until(lambda: (got := ask('committee', '--may-stop', 'north'))['may_stop'] and got, 'the verdict')
    assert [(c['needed'], c['others'], [a['host_name'] for a in c['absent']]) for c in answer['committees']] == [(5, 5, ['seven'])], answer
    assert any('seven' in line and 'does not answer' in line for line in run('status', 'north', '--timeout', '2').out.splitlines())
    assert run('committee', '--may-stop', 'seven', '--timeout', 1).status == 3


def last_host(h: Hosts) -> None:
    """the host that completes the quorum is told who is missing, and may stop once one returns"""
    h.kill('six')
    done = run('committee', '--may-stop', 'north')
    assert done.status == 1 and re.search('notes needs this host: its quorum is 5 of 7 hosts, and 4 others work', done.out), done
    assert 'six does not answer' in done.out and 'seven does not answer' in done.out and '--wait' in done.err, done
    assert run('committee', '--may-stop', 'north', '--wait', '--timeout', 1).status == 3
    with subprocess.Popen([PROGRAM, 'committee', '--may-stop', 'north', '--wait', '--timeout', str(PATIENCE)], stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True) as waiting:
        assert waiting.stderr and 'waiting' in waiting.stderr.readline()
        h.start('six')
        assert waiting.wait() == 0
    h.kill('north')
    put('without north')
    h.start('north')


def stop_warns(h: Hosts) -> None:
    """`host stop` warns only when it takes the quorum, and stops in both cases"""
    for name in 'north', 'south':
        h.kill(name)
        must('host', 'start', name, '--no-systemd')
    try:
        must('committee', '--may-stop', 'north', '--wait', '--timeout', PATIENCE)
        first, second = run('host', 'stop', 'north'), run('host', 'stop', 'south')
    finally:
        for name in 'north', 'south':
            run('host', 'stop', name)
    assert (first.status, second.status, first.err) == (0, 0, '') and second.out == first.out.replace('north', 'south'), (first, second)
    assert 'warning: writes to notes stop with this host' in second.err and 'north does not answer' in second.err, second


if __name__ == '__main__':
    with temporary_hosts() as hosts:
        raise SystemExit(play([healthy, spare_hosts, last_host, stop_warns], hosts, go_on=False) > 0)
