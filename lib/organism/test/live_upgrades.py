"""A failed upgrade leaves the old revision in force: live_upgrades.py REVISED. Speaks TAP."""
import os
from unittest.mock import patch

from frame import facts, main, run, until
from live_bed import nodes
from revised_bed import call, eventually, install, members, replays_alike, restart, revisions, wait_for_revision
from service_bed import Running, organism


def components(up):
    return [n['components'][0] for n in nodes(up)]


def roll(up, names):
    for name in names:
        eventually('committee', up.dir)
        restart(up, [name])
    eventually('committee', up.dir)


def serves(up, revision, attempts):
    """It takes writes at that revision, and so many upgrades have failed when the leader has had time for another."""
    def failures():
        return max(log.count('the rule upgrade to revision') for _, log in up.logs())
    until(lambda: failures() >= attempts, f'{attempts} failed upgrades')
    later = max(c['time_ms'] for c in components(up)) + 2000
    until(lambda: min(c['time_ms'] for c in components(up)) >= later, 'machine time to move')
    assert call(up, 'names', 'set', id=1, name='ann') == revision
    assert failures() == attempts, dict(up.logs())


def causes(up):
    return {(r['failed']['revision'], r['failed']['cause']) for r in revisions(up, 'names') if 'failed' in r}


def ways_out(folder):
    """the committee serves after a refusal, takes the earlier program back, and tries again once the data is corrected"""
    install(folder, '0')
    with Running(folder, organism(folder, 'names', 'names', keys='trust = "majority"')) as up:
        everybody = members(up, 'names')
        call(up, 'names', 'set', id=3, name='')
        install(folder, '2 strict')
        restart(up, everybody)
        serves(up, revision=0, attempts=1)
        assert causes(up) == {(1, 'halt')}
        until(lambda: any('revision 1 failed: name 3 is empty; it was reading names[3]' in log and 'revision 0 stays' in log for _, log in up.logs()), 'the log')
        for command in 'status', 'doctor':
            said = ' '.join(run(command, up.dir)[1].split())
            assert 'its upgrade to 1 ended with an error' in said and 'one at a time' in said and 'is empty' not in said, said
            assert 'in a new revision' not in said, said
        assert 'name 3 is empty' in facts('check', 'upgrade', up.dir, status=1)['upgrades'][0]['error']
        install(folder, '0')
        roll(up, everybody)
        serves(up, revision=0, attempts=1)
        replays_alike(up)
        install(folder, '2 strict')
        restart(up, everybody)
        serves(up, revision=0, attempts=2)
        call(up, 'names', 'set', id=3, name='eve')
        restart(up, everybody)
        wait_for_revision(up, 'names', 2)
        assert not causes(up)
        until(lambda: run('status', up.dir)[0] == 0, 'a healthy committee')
        assert 'revision 2 is in force' in run('status', up.dir)[1]
        replays_alike(up)
        install(folder, '0')
        status, _, lines = run('replay', up.dir)
        assert status != 0 and 'this build knows revisions up to 0' in lines[-1], lines
        up.kill(everybody[:1])
        until(lambda: 'this build knows revisions up to 0' in dict(up.logs())[everybody[0]], 'the downgraded member to stop')


def corrected_program(folder):
    """revisions stop at a crash, which is not tried again until every member has a corrected program"""
    install(folder, '0')
    with Running(folder, organism(folder, 'names', 'names')) as up:
        early, *others = members(up, 'names')
        install(folder, '2 crash')
        restart(up, [early, *others])
        serves(up, revision=1, attempts=1)
        assert causes(up) == {(2, 'crash')}
        roll(up, [early])
        install(folder, '2')
        roll(up, others)
        serves(up, revision=1, attempts=1)
        roll(up, [early])
        wait_for_revision(up, 'names', 2)
        replays_alike(up)


def endless_loop(folder):
    """an endless upgrade is skipped at the time limit"""
    install(folder, '0')
    with patch.dict(os.environ, COALITION_RULES_TIME_MS='300'), Running(folder, organism(folder, 'names', 'names')) as up:
        install(folder, '1 loop')
        restart(up, members(up, 'names'))
        serves(up, revision=0, attempts=1)
        assert causes(up) == {(1, 'time')}


def new_committee(folder):
    """a new committee whose upgrade fails stops and says so, and works with the corrected program"""
    install(folder, '1 fail')
    # With more members, one could be linked so late that `start` runs before the revision is raised.
    peer = facts('key', 'new', os.path.join(folder, 'member.key'))['peer']
    file = organism(folder, 'names', 'names', keys=f'committee = ["{peer}@127.0.0.1:7701"]')
    up = Running(folder, file)
    try:
        until(lambda: up.process.poll() is not None, '`up` to stop')
        assert up.process.returncode == 1 and 'it has a bug (revision 1); fix that rule' in up.said(), up.said()
    finally:
        up.stop()
    install(folder, '1')
    with Running(folder, file) as up:
        wait_for_revision(up, 'names', 1)
        assert call(up, 'names', 'set', id=1, name='ann') == 1


main(ways_out, corrected_program, endless_loop, new_committee)
