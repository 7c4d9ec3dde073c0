"""An author's organism keeps its data when a setting changes."""
import json
from pathlib import Path

from live_bed import checked, run
from rotation_bed import WAIT, edit, fails, key
from started_bed import init, main, rotate, start_all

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


def only_on_request() -> None:
    """either flag alone does not keep the data"""
    fails(1, 'needs both --propose and --keep-state', 'rotate', *CHANGE, '--keep-state', '--dry-run')
    assert 'its successor starts empty' in run('rotate', *CHANGE, '--propose', '--dry-run').err


def kept() -> None:
    """the data stays and the new limit applies, also if the command is resumed without the flag"""
    assert run('rotate', *CHANGE, '--propose', '--keep-state', '--timeout', '2').status == 3
    rotate(OWNERS, *CHANGE, '--propose')
    checked('rotate', *CHANGE, '--propose', *WAIT)
    checked(*call('add', name='ann', amount=150))
    assert int(checked(*call('total', name='ann'))) == 210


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
        fails(1, 'would not fit', 'rotate', old, new, *OPERATOR, '-o', 'unfit', '--propose', '--keep-state', '--dry-run')


main([founding, only_on_request, kept, unfit])
