"""A team's year, from the wheels of the last release and of this build. README.md describes it.

  [MK_SEED=N] test_team_year.py PROGRAM CLOCK_SHIFT
"""
from year import SEED, live_through, main
from tap import note
from team import Team

EVENTS = {Team.holiday: 3, Team.laptop_moves: 3, Team.disk_fills: 2, Team.backup_is_restored: 2, Team.host_dies: 1,
          Team.founder_leaves: 1, Team.guest_joins: 3, Team.guest_is_removed: 3, Team.ci_job: 6}


def founded(team):
    """four owners start a society on the last release"""
    team.found()


def upgraded(team):
    """they upgrade on four days, one at a time, and import a backlog"""
    for owner in team.random.sample(team.owners, 4):
        note(f'{owner.name} upgrades')
        team.upgrade(owner)
        team.pass_days(1)
    team.promises.import_backlog(team.anyone().agent, 300)
    for owner in team.owners:
        team.back_up(owner)
    team.promises.check(team.anyone().agent)


def year(team):
    """they can work on every day, whatever happens to one host"""
    events = [event for event, times in EVENTS.items() for _ in range(times)]
    team.random.shuffle(events)
    live_through(team, events)


def kept(team):
    """a new member finds every acknowledged task, note and attachment, and no former member gets in"""
    team.promises.check(team.guest_joins())
    for owner in team.owners:
        team.promises.check_tasks(owner.agent)
        assert owner.orderings('team/coalition.toml') == {'simplex'}
    note(f'seed {SEED}: {team.promises.summary()}')


main((founded, upgraded, year, kept), Team)
