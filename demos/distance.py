#!/usr/bin/env python3
"""`make demo-distance`: four members with trust = "majority" serve a map from far apart, on this machine.

Each host is a network namespace without a way out, so this needs root. On a terminal it ends with a shell
on the client's host, for commands of your own.
"""
import argparse
import signal
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
from demo_bed import perform, tell, user_environment
from program import PROGRAM
from tap import Missing
from wan import Wan
from wan_bed import MAP, Committee

RTT_MAX_MS = 2000  # what a committee allows: docs/how-to/servers.md


def find_wire() -> Path:
    """Beside the program, in an installation or in a build folder."""
    top = Path(PROGRAM).resolve().parents[1]
    for path in top / 'libexec/coalition/wire', top.parent / 'test/wire/wire':
        if path.is_file():
            return path
    raise Missing(f'{PROGRAM} came without the program `wire`: use the Debian package, `make install` or `make demo-distance`')


def show(committee: Committee, verb: str, *words: str) -> str:
    """Runs a command on the client's host."""
    print('\n$ coalition', verb, committee.file.name, *words, flush=True)
    ran = committee.run('desk', verb, *words, '--timeout', 120)
    print(f'{ran.out}{ran.err}({ran.seconds:.1f} s)', flush=True)
    assert ran.status == 0, f'`coalition {verb}` ended with {ran.status}'
    return ran.out


def play(committee: Committee) -> None:
    tell('1. The hosts a, b, c and d found a committee. A client is as far from each as they are from each other.')
    committee.found()
    show(committee, 'committee', '--wait')
    tell('2. The client writes, and reads what three of them have signed.')
    show(committee, 'put', 'greeting', 'hello')
    assert show(committee, 'get', 'greeting') == 'hello\n'
    show(committee, 'status')
    leader = committee.leader()
    tell(f'3. The leader, {leader}, is killed. The other three go on.')
    committee.process.pop(leader).kill()
    show(committee, 'put', 'greeting', 'again')
    tell(f'4. {leader} starts again, and catches up.')
    committee.start(leader)
    show(committee, 'committee', '--wait')


def stay(committee: Committee) -> None:
    tell("This shell is on the client's host; try `coalition get far.toml greeting`. Each member has a folder\n"
         'and a log here. `exit` ends them all, and removes the folder.')
    subprocess.run(committee.wan.command('desk', 'bash', '--norc'), cwd=committee.wan.dir,
                   env=user_environment() | {'PS1': 'desk# ', 'no_proxy': '*', 'NO_PROXY': '*'})


def demo() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--rtt', type=int, default=300, metavar='MS', help='the round trip between any two hosts (default 300)')
    parser.add_argument('--nat', action='store_true', help='put d behind NAT; this needs nftables')
    options = parser.parse_args()
    if not 0 <= options.rtt <= RTT_MAX_MS:
        parser.error(f'--rtt takes 0 to {RTT_MAX_MS} milliseconds')
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with Wan(find_wire(), 'a b c desk ' + ('gateway' if options.nat else 'd'), options.rtt) as wan:
        if options.nat:
            wan.behind('gateway', 'd')
        committee = Committee(wan, PROGRAM, 'a b c d', organism='trust = "majority"\n' + MAP)
        play(committee)
        if sys.stdin.isatty() and sys.stdout.isatty():
            stay(committee)


perform(demo)
