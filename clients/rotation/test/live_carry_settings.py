"""An author's organism keeps its data when a setting changes."""
import json
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, edit, fails, key
from started_bed import agree, init, main, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'
CHANGE = '100.toml', '200.toml', *OPERATOR, '-o', 'august', '--window', '0'


def compose(file: str, source: str, *settings: str) -> str:
    checked('compose', 'organism', 'pledges', source, *(f'--set={line}' for line in settings), *OPERATOR,
            '--hosts', *(f'{name}.host' for name in OWNERS), '-o', file)
    return file


def call(what: str, **arguments: object) -> tuple[str, ...]:
    return 'call', '100.toml', what, json.dumps(arguments), *OPERATOR, *WAIT


def founding() -> None:
    """three hosts run the template"""
    checked('new', 'organism', 'pledges', '--lang', 'python')
    init(*OWNERS)
    key('operator')
    compose('100.toml', './pledges', 'limit = 100')
    compose('200.toml', './pledges', 'limit = 200')
    start_all(OWNERS, '100.toml', '--program', 'pledges/pledges.py', '--dir')
    checked(*call('add', name='ann', amount=60))
    assert run(*call('add', name='ann', amount=150)).status == 1


def refusals() -> None:
    """new settings need a proposal, and must not change the writers or the readers too"""
    fails(1, 'add --propose', 'rotate', *CHANGE, '--dry-run')
    guest = key('guest')
    for option, advice in (f'--admit={guest}', f'without --admit {guest}'), ('--admit=all', 'neither --admit all'), ('--public', 'without --public'):
        checked('compose', 'organism', 'pledges', './pledges', '--set=limit = 200', option, *OPERATOR,
                '--hosts', *(f'{name}.host' for name in OWNERS), '-o', f'{option[2:]}.toml')
        fails(1, advice, 'rotate', 'north', f'{option[2:]}.toml', '--propose', *OPERATOR, '-o', 'writers', *WAIT)


def kept() -> None:
    """the data stays and the new limit applies, also if the command is resumed"""
    assert run('rotate', *CHANGE, '--propose', '--timeout', '2').status == 3
    fails(2, 'go on without --empty', 'rotate', *CHANGE, '--propose', '--empty')
    rotate(OWNERS, *CHANGE, '--propose')
    checked('rotate', *CHANGE, '--propose', *WAIT)
    checked(*call('add', name='ann', amount=150))
    assert int(checked(*call('total', name='ann'))) == 210


def revised() -> None:
    """a setting can be changed with the program of a revision that has added a map"""
    edit('pledges/pledges.py', 'revised.py', ("type='pledges'", "type='pledges', revision=1"),
         ('from coalition.organism import', 'from typing import Annotated\nfrom coalition.organism import Since,'),
         ('Stream[Added]\n', 'Stream[Added]\n    notes: Annotated[Map[str, str], Since(1)]\n'))
    proposal = ask('upgrade', 'north', 'revised.py', '--yes')['hash']
    for name in OWNERS[1:]:
        agree(name, proposal)
    assert ask('upgrade', 'north', 'revised.py', '--yes', '--wait', *WAIT)['in_force']
    rotate(OWNERS, 'north', compose('500.toml', 'revised.py', 'limit = 500'), '--propose', *OPERATOR, '-o', 'september')
    checked(*call('add', name='ann', amount=400))
    assert int(checked(*call('total', name='ann'))) == 610


def unfit() -> None:
    """another type, a built-in service and a composite with other sources do not get the data"""
    edit('pledges/pledges.py', 'other.py', ("type='pledges'", "type='other'"))
    edit('pledges/pledges.py', 'observer.py', ('command, query', 'command, observe, query'),
         ('    @query', "    @observe('source', 'items')\n    def item(self, n: u64) -> None:\n        pass\n\n    @query"))
    for lease in 5, 6:
        Path(f'board-{lease}.toml').write_text('schema_version = 1\nkind = "organism"\nname = "pledges"\n'
                                               f'[content]\ntype = "board"\nlease = "{lease}s"\n', encoding='utf-8')
    for old, new in (('200.toml', compose('other.toml', 'other.py', 'limit = 300')),
                     (compose('5.toml', 'board-5.toml'), compose('6.toml', 'board-6.toml')),
                     (compose('open.toml', 'observer.py', 'limit = 1', 'enrol = "open"'),
                      compose('curated.toml', 'observer.py', 'limit = 1', 'enrol = "curated"'))):
        fails(1, 'would not fit', 'rotate', old, new, *OPERATOR, '-o', 'unfit', '--propose', '--dry-run')


def composite() -> None:
    """a composite keeps its data and its place in its source, so it neither repeats nor misses an item"""
    edit('pledges/pledges.py', 'mirror.py', ("type='pledges'", "type='mirror'"), ('command, query', 'command, observe, query'),
         ('    @query', "    @observe('source', 'added')\n    def seen(self, item: Added) -> None:\n"
                        '        self.totals[item.name] = self.total(item.name) + min(item.amount, self.content.limit)\n\n    @query'))
    checked('compose', 'organism', 'source', './pledges', '--set=limit = 100', '--public', *OPERATOR, '--hosts', *init('port'), '-o', 'source.toml')
    start('source.toml', '--dir', 'port', '--program', 'pledges/pledges.py', '--wait')
    checked('deploy', 'source.toml', '-c', 'source', *OPERATOR, '-o', 'source.deployment')
    init('west')
    for limit in 1, 20:
        checked('compose', 'organism', 'mirror', 'mirror.py', 'source=source.toml', f'--set=limit = {limit}', *OPERATOR, '--hosts', 'west.host',
                '-o', f'mirror-{limit}.toml')
    start('mirror-1.toml', '--dir', 'west', '--program', 'mirror.py', '--wait')
    checked('enrol', 'mirror-1.toml', 'mirror', 'source.deployment', *OPERATOR, *WAIT)

    def add_and_expect(total: int) -> None:
        checked('call', 'source.toml', 'add', '{"name": "ann", "amount": 50}', *OPERATOR, *WAIT)
        until(lambda: int(checked('call', 'mirror-1.toml', 'total', '{"name": "ann"}', *OPERATOR, *WAIT)) == total, f'a total of {total}')

    add_and_expect(1)
    rotate(['west'], 'west', 'mirror-20.toml', '--propose', *OPERATOR, '-o', 'october')
    add_and_expect(21)


main([founding, refusals, kept, revised, unfit, composite])
