"""What operators and owners do and see after a lost key and a host were replaced. The cases build on each other."""
import json
import re
import time
from datetime import datetime
from pathlib import Path

from changing_bed import OPERATOR, await_healthy, prepare, replace
from live_bed import ask, checked, run
from proposals_bed import OWNERS, agreed, finish, propose, says
from rotation_bed import WAIT, edit, fails, key
from started_bed import agree, main, start, start_all
from tap import until

HOSTS = '--hosts', *(f'{name}.host' for name in OWNERS)
HEIR = '--key', 'heir.key'
KEEP = '--propose', '--detach'
PROGRAM = '--program', 'pledges/pledges.py'


def peer(name: str) -> str:
    return str(ask('key', 'show', f'{name}.key')['peer'])


def compose(limit: int, *options: str, name: str = 'pledges') -> str:
    checked('compose', 'organism', name, './pledges', '--set', f'limit={limit}', *options, '--public', *HOSTS, '-o', f'{limit}.toml')
    return f'{limit}.toml'


def call(what: str, *options: str, **arguments: object) -> str:
    return str(checked('call', 'north', 'pledges', what, json.dumps(arguments), *options, *WAIT))


def completes(*words: str) -> None:
    proposal = agreed(propose(*words))
    for name in OWNERS:
        says(name, proposal, 'the rotation is complete')
    await_healthy('north')


def name_heir(component: str) -> None:
    proposal = agreed(ask('host', 'operator', 'north', peer('heir'), '-c', component, '--detach')['text'], 'south')
    for name in OWNERS:
        says(name, proposal, 'the change is made')


def handshake() -> None:
    """a handshake shows the present operator, and a new host can join with it"""
    checked('new', 'organism', 'pledges', '--lang', 'python')
    prepare(OWNERS)
    checked('compose', 'coalition', 'harbour', compose(100, *OPERATOR), '--module=atlas', '--module=chronicle', *OPERATOR, *HOSTS, '-o', 'harbour.toml')
    start_all(OWNERS, 'harbour.toml', *PROGRAM, '--dir')
    call('add', *OPERATOR, name='ann', amount=60)
    heir = key('heir')
    for component in 'pledges', 'atlas', 'chronicle':
        name_heir(component)
    checked('handshake', 'north', '-o', 'first')
    facts = json.loads(Path('first/harbour.json').read_text(encoding='utf-8'))
    for part in facts['organisms'][0], facts['modules'][0]:
        assert (part['operator'], part['present_operator']) == (peer('operator'), heir), part
    assert [len(row['roles']) for row in facts['operators'] if row['operator'] == heir] == [3], facts['operators']
    replace('east', OWNERS, *PROGRAM)


def cards() -> None:
    """the Atlas takes the card of the new key, and no longer one of the replaced key"""
    publish = 'atlas', 'publish', 'north', '--member', 'pledges', *WAIT
    until(lambda: run(*publish, *HEIR).status == 0, "the new key's card")
    fails(1, "not this member's operator", *publish, *OPERATOR)


def copies() -> None:
    """`rotate` believes no file about the operator, and its advice names the user's own file"""
    head, row, rest = Path('harbour.toml').read_text(encoding='utf-8').partition('[[organism]]')
    Path('listed.toml').write_text(head + row + rest.replace(peer('operator'), peer('heir'), 1), encoding='utf-8')
    assert 'its state is kept' in checked('rotate', 'listed.toml', compose(3, *HEIR), *KEEP, *HEIR, '-o', 'no', '--dry-run')
    said = run('rotate', 'north', '3.toml', '--propose', '--empty', *HEIR, '-o', 'stale', '--timeout', '3').err
    assert 'name the present members in 3.toml' in said, said


def mistakes() -> None:
    """an edited file, another organism and the former key are refused"""
    edit('100.toml', 'edited.toml', ('= 100', '= 200'))
    fails(2, 'compose the file again with --set', 'rotate', 'north', 'edited.toml', *KEEP, *HEIR, '-o', 'no')
    fails(2, 'does not list', 'rotate', 'north', compose(1, *HEIR, name='other'), *KEEP, *HEIR, '-o', 'no')
    fails(2, peer('heir'), 'rotate', 'north', compose(2, *OPERATOR), *KEEP, *OPERATOR, '-o', 'no')


def settings() -> None:
    """the new operator changes a setting from the first file and from a node, though NEW names a replaced host"""
    assert 'its state is kept' in checked('rotate', 'first', compose(200, *HEIR), *KEEP, *HEIR, '-o', 'no', '--dry-run')
    completes('100.toml', '200.toml', *KEEP, *HEIR, '-o', 'may')
    before = checked('chronicle', 'list', 'north', *WAIT)
    words = *KEEP, *HEIR, '-o', 'june'
    completes('north', compose(500, *HEIR), *words)
    finish('north', '500.toml', *words)
    fails(2, 'belongs to another rotation', 'rotate', 'north', '200.toml', *words)
    assert checked('chronicle', 'list', 'north', *WAIT) != before
    call('add', *HEIR, name='ann', amount=400)
    assert int(call('total', *HEIR, name='ann')) == 460


def real_change() -> None:
    """a listed operator that the node does not obey is still a warning"""
    stranger = key('stranger')
    propose('north', '-c', 'atlas', '--admit', stranger, *HEIR, '-o', 'draft')
    text = Path('draft/new/coalition.toml').read_text(encoding='utf-8')
    head, row, rest = text.partition('[[organism]]')
    Path('draft/new/other.toml').write_text(head + row + rest.replace(peer('heir'), stranger, 1), encoding='utf-8')
    proposal = propose('draft/old/coalition.toml', 'draft/new/other.toml', '--propose', *HEIR, '-o', 'other')
    shown = until(lambda: run('host', 'agree', 'north', proposal, '--list').out, 'the proposal')
    for warning in 'member-operator-changed', f'ANOTHER operator: {stranger}', f'{stranger} (CHANGED)':
        assert warning in shown, shown


def modules() -> None:
    """owners are shown only what changes, when the window ends, and that a node follows the quorum"""
    writer = key('writer')
    words = 'north', '-c', 'atlas', '--admit', writer, *HEIR, '-o', 'july', '--window', '1h', '--detach'
    fate = 'its cards stay readable as earlier cards'
    assert fate in run('rotate', *words, '--dry-run').err
    proposal = propose(*words)
    shown = agree('north', proposal)
    assert f'admits: {writer}' in shown and fate in shown, shown
    assert not re.search('OTHER|CHANGE|operator-changed|roster-changed|hosts:.*[0-9a-f]{16}', shown), shown
    agree('south', proposal)
    end = until(lambda: re.search(r'now: .* still open, until (\S+)', run('status', 'north').out), 'the window')[1]
    assert 3000 < datetime.strptime(end, '%Y-%m-%dT%H:%M:%S%z').timestamp() - time.time() <= 3600, end
    says('east', proposal, 'is still open')
    assert 'This node follows them' in start('east')


main([handshake, cards, copies, mistakes, settings, real_change, modules])
