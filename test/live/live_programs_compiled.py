#!/usr/bin/env python3
"""Four owners agree to a compiled program, each with a build of their own. Speaks TAP.

  live_programs_compiled.py PROGRAM COMPILED_COUNTS
"""
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from four_hosts_bed import OPERATOR, OWNERS, WAIT, FourHosts, draft, four_hosts
from hosts_bed import ask, must
from program import run
from tap import play, until

BUILT = Path(sys.argv[2]).resolve()


def build(name: str, revision: int) -> str:
    Path(name).write_bytes(BUILT.read_bytes() + f'{name}{revision}'.encode())
    Path(name).chmod(0o700)
    return f'./{name}'


def found(h: FourHosts) -> None:
    """four hosts run the first build"""
    first = build('first', 0)
    h.compose('organism', 'counts', draft('counts', 'counts'), '--program', first, '-o', 'counts.toml')
    for host in OWNERS:
        must('host', 'configure', 'counts.toml', '--found', '--program', first, *h.place(host))
        h.start(host)
    h.await_health('counts.toml')


def upgrade(_: FourHosts) -> None:
    """an owner must name a build with the proposed revision, of which the node keeps a copy"""
    proposal = ask('upgrade', 'north', build('proposed', 1), '--yes')['hash']
    assert 'name your build' in run('host', 'agree', 'south', proposal).err
    assert 'proposed revision 1' in run('host', 'agree', 'south', proposal, '--program', build('later', 2)).err
    for host in OWNERS[1:]:
        assert 'your build differs' in must('host', 'agree', host, proposal, '--program', build('for-' + host, 1))
        Path('for-' + host).unlink()
    assert ask('upgrade', 'north', './proposed', '--yes', '--wait', *WAIT)['in_force']
    assert must('call', 'north', 'Put', '{"key": 1}', *OPERATOR, *WAIT).strip() == '1'


def newcomer(h: FourHosts) -> None:
    """a change of hosts is not done while the new host has the old program"""
    h.await_health('north')
    h.publish()
    proposal = re.findall(r'host agree NODE (\w+)', h.join('fifth', '--program', './first'))[-1]
    for host in OWNERS:
        run('host', 'agree', host, proposal, '--timeout', 1)

    def state() -> tuple[bool, str]:
        view = ask('host', 'agree', 'north', proposal, '--list')['proposals'][0]
        return view['ended'], view['note']
    until(lambda: h.nodes['fifth'].poll() is not None, 'the new host to stop at the revision')
    # Whether it has got its seat by then depends on timing.
    until(lambda: state()[0] or re.search('the revision in force|does not answer', state()[1]), 'north to notice that')
    assert not state()[0], state()
    h.kill('fifth')
    config = Path('fifth/node.toml')
    config.write_text(re.sub(r'programs/\w+/first', '../proposed', config.read_text(encoding='utf-8')), encoding='utf-8')
    h.start('fifth')
    until(lambda: state()[0], 'the change to be done')


if __name__ == '__main__':
    with four_hosts() as hosts:
        sys.exit(play([found, upgrade, newcomer], hosts, go_on=False))
