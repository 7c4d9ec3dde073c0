"""The first handshake and the newest one, after rotations and the replacement of every host."""
import json
import os
import shutil
from pathlib import Path

import coalition
from clocks import clock_variables, set_clock
from changing_bed import OPERATOR, await_complete, await_healthy, compose, found, launch, newcomer, own_status, prepare, replace
from live_bed import ask, checked, run
from rotation_bed import WAIT, fails, key
from started_bed import address, agree, main, rotate, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
BERTHS = '--component', 'berths'
proofs: list[str] = []


def prove(site: str = 'first') -> None:
    for what in ('7',), ('--from', '1'):
        proofs.append(f'{len(proofs)}.proof')
        status, _, err = run('get', site, *what, *BERTHS, '--proof', proofs[-1], *WAIT)
        assert (status, err) == (0, '')


def admit(name: str) -> None:
    rotate(OWNERS, 'north', *BERTHS, '--admit', key(name), *OPERATOR, '-o', name, '--grace', '0')
    await_complete(*OWNERS)


def copies(component: str) -> int:
    return sum(c['component'] == component for name in OWNERS for c in own_status(name)['components'])


def facts(site: str) -> dict:
    return dict(json.loads(Path(site, 'harbour.json').read_text(encoding='utf-8')))


def founding() -> None:
    """three hosts run a coalition, and one is replaced"""
    os.environ.update(clock_variables('clock'))
    prepare(OWNERS)
    found(OWNERS, [compose('berths', OWNERS)])
    checked('put', 'first', '7', 'Albatross', *BERTHS, *OPERATOR, *WAIT)
    checked('atlas', 'publish', 'first', '--member', 'berths', '--hint', 'https://berths.example', *OPERATOR, *WAIT)
    ids = ask('organism', 'berths.toml')
    Path('pinned').mkdir()
    shutil.copy('berths.toml', 'pinned')
    Path('pinned/coalition.toml').write_text('schema_version = 1\ninstance_name = "pinned"\n[[organism]]\nrole = "berths"\nconfig = "berths.toml"\n'
                                             f'stable_id = "{ids["stable_id"]}"\ncontent_hash = "{ids["content_hash"]}"\n', encoding='utf-8')
    prove()
    replace('east', OWNERS)
    prove()
    for name in OWNERS:
        checked('host', 'stop', name)
        shutil.copytree(name, f'former-{name}', ignore=lambda folder, names: [n for n in names if Path(folder, n).is_socket()])
    start_all(OWNERS)


def freed_organism() -> None:
    """a client with a pin still gets the marker of a freed copy, and the new content hash"""
    admit('may')
    until(lambda: copies('berths') == 3, 'the old copy to go')
    checked('handshake', 'north', '-o', 'second')
    fails(1, facts('second')['organisms'][0]['content_hash'], 'get', 'pinned', '7', '--stale', *WAIT)
    fails(1, 'retired', 'get', 'pinned', '7', *WAIT)
    fails(1, 'retired', 'put', 'pinned', '7', 'Petrel', *OPERATOR, *WAIT)
    prove()


def freed_atlas() -> None:
    """an old Atlas is freed after its grace, and answers as before"""
    def answers() -> list:
        return [run('atlas', 'list', 'first', *WAIT), run('atlas', 'get', 'first', 'berths', *WAIT)]

    Path('pilot.host').write_text(checked('host', 'init', address(), '--name', 'west', '--dir', 'pilot'), encoding='utf-8')
    start(compose('tides', ('pilot',)), '--dir', 'pilot')
    checked('handshake', 'pilot', '-o', 'tides')
    rotate(OWNERS, 'north', '--add', 'tides=tides', *OPERATOR, '-o', 'listing', '--window', '0', '--grace', '0')
    await_complete(*OWNERS)
    until(lambda: 'retired' in answers()[1].err, 'the marker')
    before = answers()
    assert copies('atlas') == 6
    set_clock('clock', ahead=660)
    until(lambda: copies('atlas') == 3, 'the old Atlas to go')
    checked('host', 'stop', 'north')
    start('north')
    assert answers() == before, (before, answers())
    assert copies('atlas') == 3


def replaced() -> None:
    """every host is replaced by one that has only the first handshake"""
    for name in OWNERS:
        replace(name, OWNERS)
        if name == 'north':
            admit('june')
    checked('handshake', 'south', '-o', 'last')
    prove()
    prove('last')


def one_trust_file() -> None:
    """each handshake verifies every proof"""
    for site in 'first', 'second', 'last':
        with newcomer(site) as copy:
            for proof in proofs:
                checked('check', 'proof', proof, '--trust', copy)
        for proof in proofs[::2]:
            assert coalition.check_proof(Path(proof).read_text(encoding='utf-8'), site).value == 'Albatross'


def exported() -> None:
    """an exported trust file verifies later proofs, and earlier ones only if its fingerprint covers them"""
    def accepted(*words: str) -> tuple[str, list[str]]:
        fingerprint = checked('trust', 'export', *words, '-o', ''.join(words) + '.trust').strip()
        return fingerprint, [proof for proof in proofs if run('check', 'proof', proof, '--trust', ''.join(words) + '.trust', '--expect', fingerprint).status == 0]

    assert accepted('first')[1] == accepted('last', '--earlier')[1] == proofs
    narrow, later = accepted('last')
    assert later == proofs[-4:]
    fails(1, 'does not match', 'check', 'proof', proofs[0], '--trust', 'last--earlier.trust', '--expect', narrow)
    assert 'no earlier deployment' in run('trust', 'export', 'first', '--earlier').err


def commands() -> None:
    """a new user of the first handshake writes, reads and examines the present committee"""
    for words in ('put', '8', 'Petrel', *BERTHS, '--key', 'june.key'), ('get', '8', *BERTHS), ('get', *BERTHS), ('status',), ('doctor',), ('committee', *BERTHS):
        with newcomer() as site:
            status, out, err = run(words[0], site, *words[1:], *WAIT)
        assert status == 0 and 'coalition fork' not in out + err, (words, out, err)


def pins() -> None:
    """whoever pins a fingerprint stops, and is told the new one"""
    for words in ('atlas', 'list'), ('committee',), ('watch', '--once'):
        with newcomer() as site:
            fails(1, facts('last')['coalition_id'], *words, site, *WAIT)
    with newcomer('pinned') as site:
        fails(1, facts('second')['organisms'][0]['content_hash'], 'get', site, '7', *WAIT)


def followed() -> None:
    """`handshake --follow` gives the present one, which reads the Atlas and verifies the first proof"""
    with newcomer() as site:
        checked('handshake', site, '--follow', '-o', 'followed', *WAIT)
    assert all(facts('followed')[k] == facts('last')[k] for k in ('coalition_id', 'anchors_digest', 'ancestry'))
    assert 'berths.example' in checked('atlas', 'get', 'followed', 'berths', *WAIT)
    checked('check', 'proof', proofs[0], '--trust', 'followed')


def false_files() -> None:
    """a single host cannot give out another operator"""
    operator = facts('last')['operator']
    texts = {p: p.read_text(encoding='utf-8') for name in ('south', 'east') for p in Path(name).glob('public/*/organism-2.toml')}
    for path, text in texts.items():
        path.write_text(text.replace(f'operator = "{operator}', f'operator = "{key(path.parts[0])}'), encoding='utf-8')
        checked('host', 'stop', path.parts[0])
        start(path.parts[0])
    with newcomer() as site:
        fails(1, 'too few hosts', 'handshake', site, '--follow', '-o', 'false', *WAIT)


def removed() -> None:
    """a host may have the name of another organism's host; once it is removed, its `doctor` says so"""
    proposal = ask('host', 'join', 'last', '--at', address(), '--name', 'west', '--dir', 'west', *WAIT)['hash']
    launch('west')
    until(lambda: 'not a member of berths yet' in run('doctor', 'west').out, 'the proposal')
    for name in OWNERS[:2]:
        agree(name, proposal)
    await_healthy('west')
    proposal = ask('host', 'remove', 'north', 'west', '--yes')['hash']
    for name in OWNERS[1:]:
        agree(name, proposal)
    until(lambda: (r := run('doctor', 'west')).status == 1 and 'not a member of berths\n' in r.out, 'the removal')


def former_members() -> None:
    """the replaced hosts revive the first deployment, and deceive only a user who has not seen them go"""
    for name in *OWNERS, 'west':
        checked('host', 'stop', name)
    with newcomer() as site:
        start_all([f'former-{name}' for name in OWNERS])
        checked('put', site, '7', 'Pirate', *BERTHS, *OPERATOR, *WAIT)
        checked('get', site, '7', *BERTHS, '--proof', 'false.proof', *WAIT)
        fails(1, 'replaced its signers', 'check', 'proof', 'false.proof', '--trust', 'last')
    fails(1, 'contradicts the roster changes', 'check', 'proof', 'false.proof', '--trust', 'first')
    assert run('get', 'first', '7', *BERTHS, '--timeout', '2').status == 3
    with newcomer() as site:  # they sign a second successor
        rotate([f'former-{name}' for name in OWNERS], 'former-north', *BERTHS, '--admit', key('pirate'), *OPERATOR, '-o', 'pirate')
        checked('get', site, '7', *BERTHS, '--proof', 'successor.proof', *WAIT)
        checked('check', 'proof', 'successor.proof', '--trust', site)
    fails(1, 'contradicts the roster changes', 'check', 'proof', 'successor.proof', '--trust', 'first')


main([founding, freed_organism, freed_atlas, replaced, one_trust_file, exported, commands, pins, followed, false_files, removed, former_members])
