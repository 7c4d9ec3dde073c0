#!/usr/bin/env python3
"""Walks the command catalog, and tests the spellings that all commands share.

  test_catalog.py PROGRAM

Speaks TAP.
"""
import json
import os
import re
import runpy
import shlex
import subprocess
import time
from itertools import groupby
from pathlib import Path

from frame import PROGRAM, ROOT, facts, main, refused, run

# The walk starts the program a thousand times, and a search for leaks takes longer than the help.
QUICK = dict(os.environ, ASAN_OPTIONS='detect_leaks=0')
PRIVATE_TERMS = r'(?i)\b(doors?(?!\.log)|letters?|liars?|mend|purse|for good|whose word|go(es)? on|ends? with \d|judged)\b'
PURPOSE = 'Run a service together with people whom you need not trust. Each keeps a copy, and anybody can verify the data.'
NOT_ADVICE = {'programs/coalition/node/host_start.c': 'Coalition node',  # titles
              'src/node/monitor/page/index.html': 'coalition node', 'src/node/monitor/page/main.js': 'coalition node'}
# (command,) or (command, option), and the successor
REPLACED = {('node',): 'host start', ('society run',): 'host start', ('society start',): 'host start', ('society stop',): 'host stop',
            ('society remove', '--host'): 'host remove', ('stream tail',): 'get', ('trust check',): 'check proof',
            ('check answer',): 'check proof',
            **{(f'{family} {verb}',): 'get' for family in ('map', 'collection') for verb in ('get', 'list', 'watch')},
            **{('committee list', option): 'committee' for option in ('--add', '--remove', '--transfer', '--check', '--recover', '--key')}}
MANUAL = runpy.run_path(f'{ROOT}/tools/manual')


def output(*words, cwd=None):
    p = subprocess.run([PROGRAM, *words], capture_output=True, text=True, env=QUICK, cwd=cwd, stdin=subprocess.DEVNULL)
    assert (p.returncode, p.stderr) == (0, ''), (words, p.returncode, p.stderr)
    return p.stdout


def offered(line):
    return output('help', '--complete', '--', *line.split(' ')).split()


def explore(*words):
    page = json.loads(output('help', '--json', *words))
    yield page
    for row in page['commands']:
        yield from explore(*words, row['name'])


TOP, *PAGES = explore()
COMMANDS = [page for page in PAGES if not page['commands']]


def families(*ranks):
    return [page['name'] for page in PAGES if ' ' not in page['name'] and page['rank'] in ranks]


def words_of(example):
    program, *words = shlex.split(example.replace('$PEER', '58' + '66' * 31), comments=True)
    assert program == 'coalition', example
    return [word for word in words if word != '&']


def own_example(page):
    name = page['name'].split()
    own = [words for words in map(words_of, page['examples']) if words[:len(name)] == name]
    assert own, f'add an example of `{page["name"]}` in programs/coalition/help'
    return own[0]


def overview(_):
    """the top-level help names every family within 60 lines, and `help --all` every command"""
    text = output('--help')
    assert len(text.splitlines()) <= 60 and max(map(len, text.splitlines())) <= 80, text
    assert set(families('core', 'advanced', 'service')) <= set(re.split(r'[\s,]+', text))
    listed = re.findall(r'(?m)^  (.+?)  ', output('help', '--all'))
    assert listed == sorted(page['name'] for page in PAGES)
    assert {c['name'] for s in facts('services')['services'] for c in s['commands']} <= set(listed)


def first_commands(_: str) -> None:
    """the top-level help describes a newcomer's commands, and names each other one once, under its rank"""
    text = output('--help')
    first, core, advanced, service = (text.split(f'\n{title}:')[1].split('\n\n')[0] for title in (
        'Commands to start with', 'Other core commands', 'Advanced commands', 'Commands of included services'))
    described = dict(re.findall(r'(?m)^  (\S+) +(.+)', first))
    needed = {'new', 'build', 'host', *(words_of(example)[0] for example in TOP['examples'])}
    assert len(described) == 12 and needed <= set(described), described
    top = [page for page in PAGES if ' ' not in page['name']]
    assert described.items() <= {page['name']: page['summary'] for page in top}.items(), described
    assert sorted([*described, *core.replace(',', ' ').split()]) == sorted(families('core'))
    for rank, part in {'advanced': advanced, 'service': service}.items():
        rows = re.findall(r'(?m)^  (.+?)  +(.+)', re.sub(r',\s+', ',', part))
        assert [(title, name) for title, names in rows for name in names.split(',')] == [
            (page['group_title'], page['name']) for page in top if page['rank'] == rank], rows


def same_beginning(_: str) -> None:
    """the help, the README and the manual begin with the same sentences and the same four commands"""
    assert len(TOP['examples']) == 4 and Path(ROOT, 'examples/poll.py').is_file()
    texts = {name: Path(ROOT, name).read_text().partition('\n')[2] for name in ('README.md', 'docs/README.md')}
    for name, text in {'--help': output('--help'), **texts}.items():
        assert ' '.join(text.replace('**', '').split()).startswith(PURPOSE), f'{name} must begin with: {PURPOSE}'
        lines = re.findall(r'(?m)^(?: *\$ | +)(coalition .+)', text)
        commands = [words for words, _ in groupby(map(words_of, lines))]  # the README votes twice
        assert commands[:4] == list(map(words_of, TOP['examples'])), (name, commands[:4])


def entries(_):
    """each command has a group, a short summary and help for each option, in standard terms"""
    wrong = []
    for page in PAGES:
        name, options = page['name'], page['options'] + page['connection_options']
        assert page['group'] != 'other', f'add `{name}` to a file in programs/coalition/help'
        assert page['usage'] and page['examples'], f'add an example of `{name}` in programs/coalition/help'
        if not 0 < len(page['summary']) < 80:
            wrong.append((name, 'the summary must fit one line'))
        wrong += [(name, o['name'], 'no help') for o in options if not o['summary']]
        prose = ' '.join([page['summary'], *page['text'], *(o['summary'] for o in options)])
        wrong += [(name, m[0]) for m in re.finditer(PRIVATE_TERMS, prose)]
    assert not wrong, wrong


def ranks(_):
    """each command has a rank, and few are core"""
    unranked = [page['name'] for page in PAGES if page['rank'] is None]
    assert not unranked, f'rank {unranked} in programs/coalition/help'
    assert len(families('core')) <= 25, families('core')
    named = {page['name']: page for page in PAGES}
    assert [named[name]['rank'] for name in ('host start', 'check tdx', 'signer share show')] == ['core', 'service', 'service']


def uses(text, forms):
    """Finds the forms in command lines, in backquotes, and in a script's list of arguments."""
    words = text.replace("', '", ' ').replace('", "', ' ')
    for (name, *option), successor in forms.items():
        is_family = any(other.startswith(f'{name} ') for other, *_ in forms) and not option  # its verbs are found
        if name in words and not is_family:  # spares most files the slow pattern
            listed = r"""['"], ['"]""".join(name.split())
            quoted = '`' if ' ' in name or option else rf'`(?={name} -)'  # `node` is also the name of a directory
            command = rf"""(?:(?i:coalition)['"}}]* |{quoted}){name}|(?:run\(|(?i:coalition|program)['"]?, *)['"]{listed}['"]"""
            rest = rf"""[^`\n|;&]*[ '"]{option[0]}""" if option else ''
            for found in re.finditer(rf'(?:{command})(?![\w-]){rest}(?![\w-])', text):
                yield f'{found[0]}: use `{successor}`'


def replaced_uses(text):
    return uses(text, REPLACED)


def teaching_texts():
    """Every page, script and message, except those about upgrading, the units with their titles, and the benchmarks."""
    exempt = {'CHANGELOG.md', 'programs/coalition/past',
              'programs/coalition/cli/replaced.c', 'system', 'bench'}
    for folder, folders, files in os.walk(ROOT):
        here = Path(folder).relative_to(ROOT)
        folders[:] = [name for name in folders if name not in ('test', 'tests', 'node_modules', 'target') and name[0] != '.'
                      and str(here / name) not in exempt and (here.parts or not name.startswith('build'))]
        for path in (here / name for name in files if str(here / name) not in exempt):
            if path.suffix in ('.c', '.h'):
                source = re.sub(r'(?s)(?<!\S)/\*.*?\*/', '', Path(ROOT, path).read_text(errors='replace'))
                yield path, re.sub(r'"\s*\n\s*"', '', source)
            elif path.suffix in ('.md', '.py', '.sh', '.js', '.mjs', '.rs', '.toml', '.yml', '.html', '.service'):
                yield path, Path(ROOT, path).read_text(errors='replace').replace('\\\n', '')
    for page in [TOP, *PAGES]:
        summaries = [row['summary'] for row in page['options']]
        yield f'the help of `{page["name"]}`', '\n'.join(page['text'] + page['examples'] + summaries)


def replaced_not_taught(_):
    """no guide, tutorial, example or message uses a replaced form"""
    for text in ('    coalition map get run a b 00', 'try `map watch`', "run('map', 'get', file)",
                 '$COALITION committee list run --transfer', '["coalition", "map", "watch"]', 'coalition node node.toml',
                 'with `node --join`'):
        assert len(list(replaced_uses(text))) == 1, text
    assert not list(replaced_uses('`committee list` shows it; `committee run --transfer` moves it. Let the map get large.'))
    assert not list(replaced_uses('The directory `node` has `node.toml`.'))
    texts = dict(teaching_texts())
    assert {Path('docs/tutorials/hosts.md'), Path('examples/poll.py'), Path('programs/coalition/cli/help.c')} <= set(texts)
    wrong = [f'{place}: {use}' for place, text in texts.items() for use in replaced_uses(text)
             if not use.startswith(f'{NOT_ADVICE.get(str(place))}:')]
    assert not wrong, wrong


def advanced_options(_):
    """advanced options are described apart, and none of the four paths uses one"""
    forms = {(page['name'], MANUAL['long_name'](row)): 'a core form'
             for page in PAGES for row in page['options'] if row.get('rank') == 'advanced'}
    assert list(uses('coalition rotate node --admit PEER', forms))
    usual, apart = output('committee', '--help').split('\nOptions:\n')[1].split('\nAdvanced options:\n')
    assert '--recover  ' in apart and '--recover  ' not in usual and '--may-stop' in usual
    paths = list(Path(ROOT, 'docs/paths').glob('*.md'))
    wrong = [f'{path.name}: {use}' for path in paths for use in uses(path.read_text(), forms)]
    assert len(paths) == 4 and not wrong, wrong


def replaced_refused(folder):
    """a replaced form runs nothing, and its error names the successor"""
    for (name, *option), successor in REPLACED.items():
        for words in [*name.split(), 'x', *option], ['help', *name.split(), *option]:
            refused(2, f'was removed; use `coalition {successor}', *words, cwd=folder)
    for line, part in {'committee list run -a PEER': 'no such option',
                       'mcp --w=y': 'ambiguous', 'atlas list x --hint y': 'no such option', 'atlas list x y': 'expected FILE'}.items():
        refused(2, part, 'help', '--check', *line.split())
    refused(2, 'too many arguments', 'committee', '--check', 'list', 'run')
    assert offered('stream ') == ['publish'] and '--transfer' in set(offered('committee --')) - set(offered('committee list --'))


def examples(folder):
    """each example parses, and checking it runs nothing"""
    for example in {example for page in [TOP, *PAGES] for example in page['examples']}:
        assert output('help', '--check', *words_of(example), cwd=folder) == '', example
    assert os.listdir(folder) == []
    for line, part in {'society invite team': '--name NAME is missing', 'key new': 'an argument is missing',
                       'up a.toml --bogus': 'no such option', 'status -t soon': 'must be a time'}.items():
        refused(2, part, 'help', '--check', *line.split())


def help_anywhere(folder):
    """-h gives the command's own help before its verb and after its arguments"""
    for page in COMMANDS:
        name, words = page['name'].split(), own_example(page)
        end = words.index('--') if '--' in words else len(words)
        # After the arguments of `agent do`, -h describes the agent's tool.
        for at in len(name) - 1, len(name) if name == ['agent', 'do'] else end:
            # Under --check, a -h that is missed cannot start the command.
            text = output('help', '--check', '--', *words[:at], '-h', *words[at:], cwd=folder)
            assert text.startswith(f'Usage: coalition {page["name"]}') and page['examples'][0] in text, (words, at)
    for line, name in {'status x --json -h': 'status', 'status -jh': 'status', 'status --bogus -h': 'status',
                       'status --timeout --help': 'status', 'status -?': 'status', '-h key new': 'key new',
                       'atlas --json list -h': 'atlas list', 'tickets -k a show -h': 'tickets show',
                       'society help new': 'society new', 'society --json -h': 'society'}.items():
        assert run(*line.split()) == (0, output('help', *name.split()), []), line
    assert output('key', 'new', '--usage') == 'Usage: coalition key new FILE\n'


def reference(folder):
    """the generated reference is current"""
    MANUAL['write_reference']([MANUAL['Page'](**page) for page in [TOP, *PAGES]], Path(folder, 'pages'))
    made, kept = ({path.name: path.read_text() for path in Path(top).iterdir()}
                  for top in (f'{folder}/pages', f'{ROOT}/docs/reference/commands'))
    assert made == kept, f'run tools/manual --reference {PROGRAM}'


def suggestions(_):
    """a mistyped or misplaced word gets a suggestion, and an error names the verb's own help"""
    for line, part in {
            'stauts': '`coalition status`?', 'STATUS': '`coalition status`?', 'help socety': '`coalition society`?',
            'join': '`coalition agent join` or `coalition host join`?', 'latice': '`coalition lattice`?',
            'ls': 'mean `coalition status` or `coalition get`?', 'society ls': 'mean `coalition society members`?',
            'txn': '`coalition collection txn`?',
            'society nwe team --at x': '`coalition society new`?', 'host serve x': '`coalition host start`?',
            'society restore x --accept-loss': '`coalition restore`?', 'society join x': '`coalition agent join`?',
            'tickets isue x': '`coalition tickets issue`?', 'check prof': '`coalition check proof`?',
            'status x --jsno': '`--json`?', 'agent new a --ouput=b': '`--output`?',
            'get x --pr y': 'ambiguous (did you mean', 'x' * 100: 'x"; `coalition --help`',
            'society new team': 'see `coalition society new --help`', 'key new': 'see `coalition key new --help`',
            'society new team --at': 'see `coalition society new --help`',
            'society new A/B --at x': 'see `coalition society new --help`'}.items():
        refused(2, part, *line.split())
    status, out, lines = run('status', 'x', '-json')  # it begins with -j, so the error is also JSON
    assert status == 2 and '`--json`?' in lines[0] and json.loads(out)['error']['message'] == lines[0], (out, lines)


def spellings(folder):
    """values, abbreviations, clusters and aliases mean the same in any order"""
    wanted = output('stable-id', 'a', '--network', '-h', '--json')
    assert json.loads(wanted)['hashed'] == '-h'
    for line in '--net=-h --j a', '-jn-h a', '-jn -h -- a', 'a -o json --n -h':
        assert output('stable-id', *line.split()) == wanted, line
    assert output('id', '-5', '-.5', '-') == output('id', '--', '-5', '-.5', '-') != output('id', '5', '.5', '-')
    assert len(output('id', '--', '--help', '--').split()) == 2
    assert run('agent', 'new', 'ann', '--output', 'here', cwd=folder)[0] == 0 and Path(folder, 'here/peer.key').exists()
    for line in ('board ls x', 'board --json ls x', 'collection lease ls x y', 'agent join x -y -t 1m',
                 'lattice new x -o y --o zipnet', 'image build x --out y', 'conflicts x -k k -o y --json'):
        output('help', '--check', *line.split())


def durations(folder):
    """each duration takes units, and a plain number keeps its meaning"""
    timed = {(o['name'].split()[-2], o['summary']): page for page in COMMANDS for o in page['options']
             if o['name'].endswith(' S') and '--' not in own_example(page)}
    for (option, _), page in timed.items():
        output('help', '--check', *own_example(page), option + '=1h')
        refused(2, 'a time such as', 'help', '--check', *own_example(page), option + '=1y')
    facts('society', 'new', 'team', '--at', '127.0.0.1', cwd=folder)
    for days in '2', '2d', '1d24h':
        before = int(time.time())
        until = facts('society', 'invite', 'team', '--name', 'a' + days, '--days', days, cwd=folder)['until_s']
        assert before <= until - 2 * 86400 <= time.time(), days
    refused(2, 'whole number of days', 'society', 'invite', 'team', '--name', 'b', '--days', '36h', cwd=folder)
    refused(2, 'from 1 to 90', 'tickets', 'issue', 'x', '--days', '91d')
    for wrong in '', '0', '61m', '3601', '1x', 'm', '1"', '-1', '9' * 30, '9' * 19 + 'd':
        refused(2, 'it must be a time', 'status', 'x', '--timeout', wrong)


def completion(_):
    """completion offers verbs and options, and nothing where a file belongs"""
    assert offered('') == offered('help ') == families('core', 'advanced')
    assert offered('a') == families('core', 'advanced', 'service')
    assert 'tdx' in set(offered('check t')) - set(offered('check ')) and 'list' in offered('atlas ')
    assert offered('key ') == offered('key --json ') == ['new', 'show']
    assert offered('key new ') == offered('seal file ') == offered('bogus ') == []
    assert {'--at', '--output', '--help'} <= set(offered('society new team --'))


main(overview, first_commands, same_beginning, entries, ranks, replaced_not_taught, advanced_options, replaced_refused, examples, help_anywhere,
     reference, suggestions, spellings, durations, completion)
