#!/usr/bin/env python3
"""Tests of the static checks: each must find what is planted, and let pass what is right.

Builds small trees in a temporary folder, runs tools/check-layers, tools/tidy and the counting of
tools/run-tests on them. Speaks TAP.
"""
import ast
import glob
import graphlib
import importlib.machinery
import importlib.util
import json
import os
import re
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(ROOT, 'tools'))
from testing.results import count_test

LAYERS = """
include/mosaik: mosaik
src/base: public
src/net: public src/base <openssl>
organisms: public
test: *
"""


def load(tool):
    path = os.path.join(ROOT, 'tools', tool)
    loader = importlib.machinery.SourceFileLoader(tool.replace('-', '_'), path)
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(loader.name, loader))
    loader.exec_module(module)
    return module


class Skipped(Exception):
    """A tool that the case needs is not installed."""


class Tree:
    """A throw-away tree with the files given."""

    def __init__(self, files):
        self.files = files

    def __enter__(self):
        self.directory = tempfile.TemporaryDirectory()
        for path, text in dict({'layers.txt': LAYERS}, **self.files).items():
            full = os.path.join(self.directory.name, path)
            os.makedirs(os.path.dirname(full), exist_ok=True)
            with open(full, 'w', encoding='utf-8') as f:
                f.write(text)
            if text.startswith('#!'):
                os.chmod(full, 0o755)
        return self.directory.name

    def __exit__(self, *error):
        self.directory.cleanup()


def run(tool, root):
    p = subprocess.run([os.path.join(ROOT, 'tools', tool), '--root', root],
                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if p.returncode == 77:
        raise Skipped(p.stdout.strip())
    return p.returncode, p.stdout


def expect(tool, files, *wanted):
    """The tool names each of wanted and fails; with none wanted it passes."""
    with Tree(files) as root:
        status, out = run(tool, root)
    for text in wanted:
        if text not in out:
            return f'{text!r} is not in {out!r}'
    if status != (1 if wanted else 0):
        return f'status {status}: {out!r}'
    return None


BASE = {'src/base/base.h': '#include <mosaik/id.h>\n', 'include/mosaik/id.h': ''}


def layers_upward():
    return expect('check-layers',
                  dict(BASE, **{'src/net/net.h': '', 'src/base/a.c': '\n#include "net/net.h"\n'}),
                  'src/base/a.c:2: "net/net.h" belongs to src/net')


def member(files, *said):
    tree = {'parts/core.h': '/** Shared.\n * Also used by\n * skips. */\nstruct mk_life_part {\n/** Private. */\nstruct mk_time_part {\n',
            'parts/raft.h': '/** Raft.\n * Also used by all. */\nstruct mk_drive_part {\n',
            'raft/raft.h': 'void mk_exported(void);\n', 'raft/raft_int.h': '', 'skips/skips.h': '', '../consensus/consensus.h': '',
            'raft/role.c': '#include "consensus/consensus.h"\nbool mk_group_leads(void)\n{\n}\nvoid mk_exported(void)\n{\n}\n',
            'skips/rewind.c': 'void mk_rewind(void)\n{\n g->life; /* mk_group_leads() */\n}\n', **files}
    layers = 'src/consensus:\nsrc/group: src/consensus\nmember = parts core skips raft member\n'
    return expect('check-layers', {'layers.txt': layers, **{'src/group/' + name: text for name, text in tree.items()}},
                  *said, f' {len(said)} offences')


def layers_member_order():
    return member({'core/a.c': '#include "group/skips/skips.h"\n mk_rewind();\n', 'member/a.c': ' mk_rewind();\n', 'new/a.c': ''},
                  'core/a.c:1: group/skips/skips.h belongs to skips/', 'core/a.c:2: mk_rewind belongs to skips/',
                  'new/a.c:1: its folder is not in the line')


def layers_member_raft():
    text = ('#include "consensus/consensus.h"\n#include "group/raft/raft_int.h"\n mk_group_leads();\n mk_consensus_term();\n g->drive;\n'
            '#include "group/raft/raft.h"\n mk_exported();\n')
    return member({'member/a.c': text}, *(f'{name} is private to raft/' for name in
                                          ('consensus.h', 'raft_int.h', 'mk_group_leads', 'mk_consensus_term', 'drive')))


def layers_member_frozen():
    interface, inner = '#include "group/raft/frozen/removal.h"\n', '#include "group/raft/frozen/ballot.h"\n'
    return member({'raft/frozen/removal.h': inner, 'raft/frozen/ballot.h': '', 'raft/raft.c': interface + inner, 'raft/new.c': interface},
                  'raft.c:2: group/raft/frozen/ballot.h is frozen', 'new.c:1: group/raft/frozen/removal.h is frozen')


def layers_member_parts():
    return member({'skips/a.c': ' g->time;\n', 'member/a.c': ' m->g->life;\n', 'core/a.c': ' g->time;\n'},
                  'skips/a.c:1: time is private to core/', 'member/a.c:1: life is private to core/')


def layers_privilege():
    return expect('check-layers',
                  dict(BASE, **{'src/net/n.c': '#include <uv.h>\n#include <openssl/ssl.h>\n'}),
                  'src/net/n.c:1: <uv.h> needs the privilege <uv>', '1 offences')


def layers_seam():
    return expect('check-layers', dict(BASE, **{'src/net/n.c': '#include <sys/socket.h>\n'}),
                  '<sys/socket.h> needs the privilege <os>')


def layers_portable():
    text = ('#include <sys/prctl.h>\n/* fsync(fd), "/proc/self" */\nfsync(fd);\nf("/proc/self/exe");\n'
            '#ifdef __linux__\nbasename(p);\nmk_os_sync(fd);\n')
    return expect('check-layers', {'layers.txt': LAYERS + 'src/a: <os>\nsrc/os: <os> <native>\n',
                                   'src/a/a.c': text, 'src/os/os.c': text},
                  'a.c:1: <sys/prctl.h> needs the privilege <native>', 'a.c:3: fsync is not portable',
                  'a.c:4: "/proc/self/exe"', 'a.c:5: __linux__', 'a.c:6: basename', ' 5 offences')


def layers_output():
    return expect('check-layers', dict(BASE, **{'organisms/a/a.h': '#include <internal/output.h>\n',
                                                'organisms/a/good.c': '#include "a.h"\nputs(text);\n',
                                                'organisms/a/bad.c': 'puts(text);\n'}),
                  'bad.c:1: puts bypasses the terminal filter', ' 1 offences')


def layers_private_door():
    return expect('check-layers',
                  dict(BASE, **{'organisms/atlas/atlas.c': '#include "base/base.h"\n'}),
                  'organisms/atlas/atlas.c:1:', 'which organisms may not use')


def layers_public_upward():
    return expect('check-layers', dict(BASE, **{'include/mosaik/x.h': '#include <coalition/c.h>\n'}),
                  '<coalition/c.h> is not granted')


def layers_unknown_folder():
    return expect('check-layers', dict(BASE, **{'src/new/n.c': ''}), 'is not in layers.txt')


def layers_missing_file():
    return expect('check-layers', dict(BASE, **{'src/net/n.c': '#include "net/gone.h"\n'}),
                  'is nowhere in the tree')


def layers_cycle():
    """Also one through a third folder, and before any file includes along it."""
    chain = LAYERS + 'lib/a: lib/b\nlib/b: lib/c\n'
    return (expect('check-layers', {'layers.txt': chain + 'lib/c: public\n'}) or
            expect('check-layers', {'layers.txt': chain + 'lib/c: lib/a\n'},
                   'a cycle: ', 'lib/a -> lib/b', 'lib/b -> lib/c', 'lib/c -> lib/a') or
            expect('check-layers', {'layers.txt': chain}, 'lib/b is granted lib/c, which has no line'))


def layers_subjects():
    """A subject uses only earlier ones, and neither the folders that combine them nor everything."""
    table = LAYERS + '[first]\nlib/a: {}\n[second]\nlib/b: {}\ntests = b_*\n[any]\nprograms/c: {}\n'
    return (expect('check-layers', {'layers.txt': table.format('public', 'lib/a', 'lib/a lib/b')}) or
            expect('check-layers', {'layers.txt': table.format('lib/b', 'public', 'public')},
                   'lib/a of [first] is granted lib/b of the later [second]') or
            expect('check-layers', {'layers.txt': table.format('*', 'programs/c', 'public')},
                   'is granted * of the later [any]', 'is granted programs/c of the later [any]'))


def layers_internals():
    return expect('check-layers', {'layers.txt': LAYERS + 'organisms/a: public\norganisms/b: organisms/a\n',
                                   'organisms/a/a.h': '', 'organisms/a/state.h': '',
                                   'organisms/b/b.c': '#include "a/a.h"\n#include "a/state.h"\n'},
                  'b.c:2: "a/state.h" is private to organisms/a', '1 offences')


def layers_of_the_tree():
    """lib/ is in order and uses no service; no service uses a client."""
    table = load('check-layers').Layers(os.path.join(ROOT, 'layers.txt')).table
    order = list(table)
    upward = [(folder, grant) for folder in order if folder.startswith(('lib/', 'organisms'))
              for grant in table[folder] & set(order)
              if grant.startswith(('clients', 'programs')) or
              (folder.startswith('lib/') and order.index(grant) > order.index(folder))]
    return str(upward) if upward else None


def layers_good():
    return expect('check-layers', dict(BASE, **{
        'src/net/net.h': '#include "base/base.h"\n',
        'src/net/n.c': '#include "net/net.h"\n#include <mosaik/id.h>\n#include <openssl/ssl.h>\n',
        'organisms/atlas/a.c': '#include <mosaik/id.h>\n#include "b.h"\n',
        'organisms/atlas/b.h': '',
        'test/unit/t.c': '#include <unistd.h>\n#include "net/net.h"\n'}))


def tidy_words():
    return expect('tidy', {'src/a.c': 'int f(void)\n{\n    return atoi("1");\n}\n',
                           'src/group/b.c': 'static double x;\ng->b.n = g->c.n;\ng->c.n++;\n',
                           'organisms/c.c': 't = time(NULL);\n', 'lib/d/d.c': 'float x;\n',
                           'clients/e/e.c': 'free(p);\n', 'lib/d/test/t.c': 'free(p);\n'},
                  'lib/d/d.c:1: float:', 'clients/e/e.c:1: free:',
                  'src/a.c:3: atoi:', 'src/group/b.c:1: double:', 'organisms/c.c:1: time:',
                  'src/group/b.c:3: g->c.n: another file owns', '6 offences')


def tidy_notes():
    return expect('tidy', {'src/a.c': '/* TO' 'DO: later */\n', 'docs/x.md': 'see /wo' 'rk/main\n'},
                  'src/a.c:1: TO' 'DO', 'docs/x.md:1:', '2 offences')


def tidy_questions():
    asks = 'fputs("Sure? [y/N] ", stderr);\n'
    return expect('tidy', {'clients/a/a.c': asks, 'programs/b.c': 'fgets(line, sizeof line, stdin);\n',
                           'python/c.py': "input('Sure? (yes/no) ')\n", 'lib/kit/prompt.c': asks,
                           'clients/a/test/t.py': asks, 'docs/x.md': asks},
                  'clients/a/a.c:1: [y/N]:', 'programs/b.c:1: fgets', 'python/c.py:1: (yes/no):', '3 offences')


def tidy_lets_pass():
    return expect('tidy', {
        'src/a.c': '/* atoi(x) */\nputs_count("atoi(x)");\nx = y->time(z_time);\n'
                   'free(p); /* tidy: ok, given by a library that used malloc */\n'
                   '/* tidy: ok, the same */\nfree(q);\nmk_free(r);\nuint64_t at_time;\n',
        'src/uv/clock.c': 'n = uv_hrtime();\nfd = open(p, 0);\n'})


def tidy_wants_a_reason():
    return expect('tidy', {'src/a.c': 'free(p); /* tidy: ok */\n'}, 'src/a.c:1: free:')


def counting():
    tests = [
        ({'result': 'OK', 'stdout': '1..2\nok 1 - a\nok 2 - b # SKIP no clang\n'}, (1, 0, 1)),
        ({'result': 'FAIL', 'stdout': '1..2\nok 1 - a\nnot ok 2 - b\n'}, (1, 1, 0)),
        ({'result': 'FAIL', 'returncode': 0, 'stdout': '1..2\nok 1 - a\nnot ok 2 # SKIP b\n'},
         (1, 0, 1)),
        ({'result': 'FAIL', 'returncode': 1, 'stdout': '1..1\nnot ok 1 # SKIP b\n'}, (0, 1, 1)),
        ({'result': 'ERROR', 'stdout': '1..2\nok 1 - a\n'}, (1, 1, 0)),
        ({'result': 'TIMEOUT', 'stdout': ''}, (0, 1, 0)),
        ({'result': 'SKIP', 'stdout': 'format: skipped\n'}, (0, 0, 1)),
        ({'result': 'OK', 'stdout': ''}, (1, 0, 0)),
    ]
    for test, want in tests:
        c = count_test(test)
        if (c.passed, c.failed, c.skipped) != want:
            return f'{json.dumps(test)}: {c.line()}, wanted {want}'
    return None


def lint_finds_mistakes():
    return expect('check-lint', {'test/a.py': 'print(nowhere)\n', 'tools/b': '#!/bin/sh\nls $1\n'},
                  'a.py:1:7: F821', 'SC2086')


def headers_compile_as_cplusplus():
    """The installed headers of include/, without a warning. The internal ones are C23."""
    names = [name for top in ('mosaik', 'coalition') for name in sorted(glob.glob(f'{top}/*.h', root_dir=os.path.join(ROOT, 'include')))]
    p = subprocess.run(['c++', '-std=c++17', '-Wall', '-Werror', '-fsyntax-only', '-Iinclude', '-xc++', '-'],
                       input=''.join(f'#include <{name}>\n' for name in names), cwd=ROOT,
                       capture_output=True, text=True, check=False)
    return p.stderr if p.returncode else None


def conformance_names_tests():
    """Every test that test/conformance/ names is in the tree, and one that is not is found."""
    status, out = run('check-conformance', ROOT)
    if status != 0:
        return out
    return expect('check-conformance',
                  {'test/conformance/a.md': '`test_there`\n`test_gone`, `T.test_it` in `test_a.py`\n`b.c`\n',
                   'test/test_a.py': 'def test_there():\n    pass\n\nclass T:\n    def test_on(self):\n'},
                  'a.md:2: test_gone is no test', 'T.test_it is no test of test_a.py',
                  'b.c is no file of the tests')


def conformance_answers_promises():
    """On every page a promise has a reason, or a test of one certain file."""
    def page(*answers):
        return '| promise | test | differs |\n| --- | --- | --- |\n' + ''.join(f'| p | {a} | |\n' for a in answers)

    good = {'organisms/a-b/test/rules.c': 'CASE(first)\n', 'organisms/c/test/rules.c': 'void second(void **state)\n',
            'organisms/c/test/live.py': 'async def third(bed):\n',
            'test/conformance/a.md': page('`first` in `a-b/test/rules.c`; `second` in `c/test/rules.c`',
                                          '`third` in `live.py`', 'not built: why')}
    bad = page('`second` in `a-b/test/rules.c`', '`first` in `rules.c`', '`third`', 'not tested')
    return expect('check-conformance', good) or expect(
        'check-conformance', {**good, 'test/conformance/b.md': bad},
        'b.md:3: second is no test', 'b.md:4: rules.c could be', 'b.md:5: write', 'b.md:6: write', '4 offences')


def public_functions_are_called():
    """A function of include/ that nobody calls is found."""
    status, out = run('check-public', ROOT)
    if status != 0:
        return out
    return expect('check-public',
                  {'include/mosaik/a.h': '/** x */\nint mk_called(void);\nint\nmk_alone(int a);\n',
                   'test/a.c': 'int main(void)\n{\n    return mk_called();\n}\n'},
                  'include/mosaik/a.h: mk_alone: nobody calls it')


def public_functions_are_described():
    """A function of include/ without a word is found, and a table whose fields have none."""
    table = '#define MK_%s_TABLE(F, S) \\\n    F(S, mk_u8, a)%s \\\n    F(S, mk_u8, b) \\\n    F(S, mk_u8, c)\n'
    return expect('check-public',
                  {'include/mosaik/a.h': '/** x */\nint mk_a(void);\nint mk_run(void);\n\nint mk_bare(void);\n'
                                         'int mk_beside(void); /* y */\n' +
                                         table % ('SAID', ' /* z */') + table % ('BARE', ''),
                   'test/a.c': 'int main(void)\n{\n    return mk_a() + mk_run() + mk_bare() + mk_beside();\n}\n'},
                  'mk_bare: not described', 'MK_BARE_TABLE: no field is described', '2 offences')


def symbols_have_a_prefix():
    """A name that a library gives to a linker without a prefix is found."""
    with Tree({'a.c': 'int mk_a, atlas_b, read_hex;\nint coa_d(void) { return 0; }\nstatic int c;\n'
                      'int *mk_c(void) { return &c; }\n'}) as root:
        for command in (['cc', '-c', 'a.c'], ['ar', 'rc', 'a.a', 'a.o']):
            subprocess.run(command, cwd=root, check=True)
        p = subprocess.run([os.path.join(ROOT, 'tools', 'check-symbols'), os.path.join(root, 'a.a')],
                           stdout=subprocess.PIPE, text=True, check=False)
    good = p.returncode == 1 and 'a.o: read_hex: has no prefix\n' in p.stdout and '1 offences' in p.stdout
    return None if good else p.stdout


def imported_modules(node):
    """Of its own package, also inside functions. Imports for type checkers never run, so they do not count."""
    if isinstance(node, ast.ImportFrom) and node.level == 1:
        yield from [node.module] if node.module else (alias.name for alias in node.names)
    elif not (isinstance(node, ast.If) and ast.unparse(node.test) == 'TYPE_CHECKING'):
        for child in ast.iter_child_nodes(node):
            yield from imported_modules(child)


def python_has_no_import_cycle():
    """No module of the Python package reaches itself through its imports."""
    uses = {}
    for path in glob.glob(os.path.join(ROOT, 'python/coalition/*.py')):
        with open(path, encoding='utf-8') as f:
            uses[os.path.basename(path).removesuffix('.py')] = set(imported_modules(ast.parse(f.read())))
    try:
        graphlib.TopologicalSorter(uses).prepare()
    except graphlib.CycleError as e:
        return f'a cycle: {" -> ".join(reversed(e.args[1]))}; move what they share to a lower module'
    return None if 'agent' in uses['collections'] else 'the imports were not found'


def glossary_names_exist():
    """What the glossary names is declared in a header, or is a file."""
    text = ''
    for folder, _, files in (found for top in ('include', 'lib', 'organisms', 'clients', 'bindings')
                             for found in os.walk(os.path.join(ROOT, top))):
        for name in (n for n in files if n.endswith('.h')):
            with open(os.path.join(folder, name), encoding='utf-8') as f:
                text += f.read()
    with open(os.path.join(ROOT, 'docs/reference/glossary.md'), encoding='utf-8') as f:
        page = f.read()
    lost = [name for name in re.findall(r'`(?:struct |enum )?((?:mk|coa)_\w+)(?:\(\))?`', page)
            if not re.search(rf'\b{name}\b', text)]
    lost += [name for name in re.findall(r'`((?:mosaik|coalition)/\w+\.h|src/[\w/.]+)`', page)
             if not any(os.path.exists(os.path.join(ROOT, p, name)) for p in ('', 'include'))]
    return '\n'.join(lost) or None


def where_to_look_exists():
    """Each file that a folder's README sends a reader to exists. A bare name is beside an earlier one of its row."""
    def section(page):
        with open(os.path.join(ROOT, page), encoding='utf-8') as f:
            return f.read().partition('## Where to look')[2]

    pages = re.findall(r'\]\(([\w/]+\.md)\)', section('ARCHITECTURE.md'))
    rows = [row for page in pages for row in re.findall(r'(?m)^\|.*\|(.*)\|$', section(page))]
    lost = [page for page in pages if not section(page)] if pages else ['the table']
    for row in rows:
        folders = [ROOT]
        for name in re.findall(r'`([^`]+)`', row):
            found = [path for folder in folders for path in glob.glob(os.path.join(folder, name.replace('NAME', '*')))]
            folders += map(os.path.dirname, found)
            if not found:
                lost.append(name)
    return '\n'.join(lost) or None


def citations_resolve():
    """A citation needs its page and each of its sections, also across the lines of a comment."""
    cite = 'spec/'  # apart from the page's name, so that this file cites nothing
    page = {f'docs/{cite}a.md': '# A\n## 2. Lost disks\n## Feeds: prices\n**Bold** x\n| `check tdx FILE` | y |\n'}
    good = f'/* {cite}a.md, "Feeds", "check\n * tdx"; not "this". {cite}a.md, part 2. {cite}a.md "Bold" */\n'
    bad = f'/* {cite}b.md\n * {cite}a.md, "Feeds",\n * "Lost\n * keys". {cite}a.md: "Feed". {cite}a.md, part 3 */\n'
    return expect('check-spec', {**page, 'src/a.c': good}) or expect(
        'check-spec', {**page, 'src/a.c': bad}, 'src/a.c:1: docs/spec has no b.md', '4 offences',
        'src/a.c:2: a.md has no section "Lost keys"', 'no section "Feed"', 'no section "3."')


def levels_are_in_one_header():
    """Only levels.h defines a protocol level. The name of a conversation is not one."""
    level = '#define MK_PROTOCOL_X 6u\n'
    good = {'include/internal/levels.h': level, 'src/a.c': '#define A_PROTOCOL "a"\n'}
    return expect('check-spec', good) or expect(
        'check-spec', {'src/a.h': level, 'clients/b.c': '\n#define B_PROTOCOL 7\n'},
        'src/a.h:1: MK_PROTOCOL_X is a protocol level', 'clients/b.c:2: B_PROTOCOL', '2 offences')


def spec_is_explained():
    """The specification's index links each page, and the files that it names are there."""
    spec = os.path.join(ROOT, 'docs', 'spec')
    with open(os.path.join(spec, 'README.md'), encoding='utf-8') as f:
        page = f.read()
    there = set()
    for root in ('include', 'src', 'programs', 'lib', 'organisms', 'clients', 'bindings'):
        for folder, _, files in os.walk(os.path.join(ROOT, root)):
            for name in files:
                there.update((name, os.path.relpath(os.path.join(folder, name), ROOT)))
    missing = {name for name in os.listdir(spec) if name != 'README.md' and f']({name})' not in page}
    missing |= set(re.findall(r'`([\w/-]+\.[ch])`', page)) - there
    return f'missing: {", ".join(sorted(missing))}' if missing else None


CASES = [layers_portable, layers_output, layers_upward, layers_member_order, layers_member_raft, layers_member_frozen, layers_member_parts,
         layers_privilege, layers_seam, layers_private_door, layers_public_upward,
         layers_unknown_folder, layers_missing_file, layers_cycle, layers_subjects, layers_internals, layers_of_the_tree,
         layers_good, tidy_words, tidy_notes, tidy_questions,
         tidy_lets_pass, tidy_wants_a_reason, counting, lint_finds_mistakes,
         headers_compile_as_cplusplus,
         conformance_names_tests, conformance_answers_promises,
         public_functions_are_called, public_functions_are_described,
         symbols_have_a_prefix,
         python_has_no_import_cycle, glossary_names_exist, where_to_look_exists, citations_resolve, spec_is_explained,
         levels_are_in_one_header]


def main(cases):
    print(f'1..{len(cases)}')
    failed = 0
    for number, case in enumerate(cases, 1):
        try:
            complaint = case()
        except Skipped as e:
            print(f'ok {number} - {case.__name__} # SKIP {e}')
            continue
        failed += complaint is not None
        print(f'{"not ok" if complaint else "ok"} {number} - {case.__name__}')
        if complaint:
            print('# ' + complaint.replace('\n', '\n# '))
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main(CASES))
