#!/usr/bin/env python3
"""Holds each service's folder to its table, as `coalition services` prints that.

  test_manuals.py PROGRAM ORGANISMS

Speaks TAP.
"""
import re
import sys
from pathlib import Path

from frame import facts, main, run

ORGANISMS = Path(sys.argv[2])
FOLDERS = sorted(p.parent for top in (ORGANISMS, ORGANISMS / '../lib', ORGANISMS / '../clients')
                 for p in top.glob('*/service.c'))
SERVICES = facts('services')['services']
TYPED = [(f, s) for f in FOLDERS for s in SERVICES if s['type'] == f.name and f.parent == ORGANISMS]
assert TYPED


def unnamed(service, manual):
    """What the table has and the manual does not show as code."""
    code = '\n'.join(re.findall(r'```.*?```|`[^`]+`|^    [^\n]*', manual, re.S | re.M))
    patterns = {k['name']: re.sub(r'_(ms|s|bps)$', r'(_\1)?', k['name'].rpartition('.')[2])
                for k in service['content'] + service['settings']}
    patterns.update({x['name']: re.escape(x['name']) for x in service['surfaces'] + service['commands']})
    patterns.update({m['name']: '(coalition_)?' + m['name'] for m in service['metrics']})
    return [name for name, p in patterns.items() if not re.search(rf'(?<!\w){p}(?!\w)', code)]


def listed(_):
    """each folder with a service.c has its line in all.c"""
    lines = Path(sys.argv[2], 'all.c').read_text()
    assert not [f.name for f in FOLDERS if f'ADD({f.name.replace("-", "_")})' not in lines]


def manuals(_):
    """a README, with those that it links, has each key, surface, command and metric, and no other metric"""
    for folder, service in TYPED:
        own = (folder / 'README.md').read_text()
        linked = [(folder / p).read_text() for p in re.findall(r'(?<!/)\.\./(?:\.\./(?:lib|clients)/)?[\w-]+/README\.md', own)]
        missing = unnamed(service, '\n'.join([own, *linked]))
        if missing:  # meson shows only stderr of a TAP test that fails
            print(f'{folder.name}/README.md must show as code:', ', '.join(missing), file=sys.stderr)
        assert not missing, f'{folder.name}/README.md lacks {missing}'
        assert unnamed(service, own.replace('`', '').replace('    ', '')), 'this check sees nothing'
        counters = {m['name']: m['counter'] for m in service['metrics']}
        for name, kind in re.findall(r'^\| `(\w+)` \| (counter|gauge|histogram) \|', own, re.M):
            assert counters.get(name) == (kind == 'counter'), f'{folder.name} has no {kind} {name}'


def one_member(_):
    """each manual says what one lying member can do, and the reference's table has each service"""
    page = ORGANISMS / '../docs/reference/one-member.md'  # a user's folder of services has none
    for folder, _service in TYPED:
        section = re.search(r'^## One lying member\n\n(.+?)(?=^## |\Z)', (folder / 'README.md').read_text(), re.S | re.M)
        assert section and 'trust = "majority"' in section[1], f'{folder.name}/README.md lacks "One lying member"'
        assert not page.exists() or f'/{folder.name}/README.md#one-lying-member' in page.read_text(), \
            f'add a row that links to {folder.name}/README.md#one-lying-member to docs/reference/one-member.md'


def examples(_):
    """the program describes each service and has its example"""
    for folder, service in TYPED:
        assert run('services', folder.name, '--example')[1] == (folder / 'example.toml').read_text()
        status, text, _ = run('services', folder.name)
        assert status == 0 and not unnamed(service, f'```{text}```'), text
        assert folder.name != 'bridge' or ('`boot` as a time' in text and '`step` as a fraction' in text), text


def commands(_):
    """each command is listed once, and its help has every option of its usage"""
    listing = run('help', '--all')[1]
    for name, usage in {c['name']: c['usage'] for s in SERVICES for c in s['commands']}.items():
        assert len(re.findall(rf'^  {name} +[^ a-z]', listing, re.M)) == 1, name
        status, text, lines = run(*name.split(), '--help')
        assert status == 0, (name, lines)
        for option in re.findall(r'--[a-z0-9-]+', usage):
            assert re.search(rf'^  (-\w,|   ) {option}\b', text, re.M), (name, option)


main(listed, manuals, one_member, examples, commands)
