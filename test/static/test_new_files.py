#!/usr/bin/env python3
"""clang-tidy and ESLint refuse a new file with a mistake, and spare an old one wherever it goes.

Most trees have no git history, as a source archive has none. Speaks TAP.
"""
import json
import os
import subprocess
import sys

sys.dont_write_bytecode = True
from test_static import ROOT, Tree, expect, load, main, run

exempt = load('exempt.py')


def c_file(word, numbers=range(30)):
    return ''.join(f'int {word}_number_{n} = {n};\n' for n in numbers) + 'int f(void) { int *p = 0; return *p; }\n'


def js_file(word, numbers=range(30)):
    return ''.join(f'console.log("{word}", {n});\n' for n in numbers) + 'nowhere();\n'


OLD = {'organisms/a/machine.c': c_file('old'), 'organisms/a/page.js': js_file('old')}


def tree(files):
    """The files, with the list of a tree that once held OLD, and flags for the C files."""
    flags = [{'directory': '/', 'file': 'a.c', 'command': 'cc -std=c23 -c a.c'}]
    return {exempt.LIST: ''.join(exempt.entry(path, exempt.hashes(text.encode())) for path, text in OLD.items()),
            'build/compile_commands.json': json.dumps(flags), **files}


def new_are(files, *wanted):
    with Tree(tree(files)) as root:
        found = run('exempt.py', root)
    return None if found == (0, ''.join(path + '\n' for path in wanted)) else f'{found}, wanted {wanted}'


def new_c_is_refused():
    return expect('check-c', tree({**OLD, 'test/b.c': c_file('new'), 'lib/b.h': '#define TWICE(x) x * 2\n'}),
                  'b.c:31:', 'clang-analyzer-core.NullDereference', 'b.h:1:', 'bugprone-macro-parentheses',
                  '2 new files, 2 refused')


def good_c_passes():
    return expect('check-c', tree({'lib/b.c': '#include <string.h>\nvoid f(char *a) { memset(a, 0, 4); }\n'}))


def only_unchanged_c_is_spared_since_a_commit():
    def refused(root, commit):
        said = subprocess.run([sys.executable, os.path.join(ROOT, 'tools/check-c'), '--root', root, '--since', commit],
                              capture_output=True, text=True).stdout
        return None if 'skipped' in said else [name for name in ('same', 'edited', 'added') if f'{name}.c:' in said]

    with Tree(tree({'lib/same.c': c_file('same'), 'lib/edited.c': 'int a;\n'})) as root:
        for words in ['init'], ['add', '.'], ['commit', '-m', 'Release']:
            subprocess.run(['git', '-C', root, '-c', 'user.name=test', '-c', 'user.email=test@example.org', *words], check=True, capture_output=True)
        for name in 'edited', 'added':
            with open(os.path.join(root, f'lib/{name}.c'), 'w', encoding='utf-8') as f:
                f.write(c_file(name))
        found = [refused(root, commit) for commit in ('HEAD', '0123abcd')]
    return None if found in ([['edited', 'added'], ['same', 'edited', 'added']], [None, None]) else str(found)


def moved_c_is_spared():
    return expect('check-c', tree({'lib/b/renamed.c': c_file('old', range(8, 40))}))


def new_javascript_is_refused():
    return expect('check-js', tree({**OLD, 'test/b.js': js_file('new'), 'lib/b/view.js': 'process.exit();\n'}),
                  'test/b.js', "'nowhere' is not defined", "'process' is not defined", '2 new files')


def typescript_example_is_refused():
    view = 'declare function useRef(): void;\nexport function View(p: any) { if (p) useRef(); return <p/>; }\n'
    return expect('check-js', tree({'examples/a/View.tsx': view}), 'no-explicit-any', 'rules-of-hooks')


def good_javascript_passes():
    return expect('check-js', tree({'lib/b/view.js': 'export const title = document.body?.title;\n',
                                    'test/b.js': 'require("fs").readFileSync(process.argv[2]);\n'}))


def moved_javascript_is_spared():
    return expect('check-js', tree({'lib/b/renamed.js': js_file('old', range(8, 40))}))


def rewritten_in_place_is_old():
    return new_are({'organisms/a/machine.c': c_file('other')})


def copy_is_new():
    return (new_are({**OLD, 'lib/machine.c': c_file('old')}, 'lib/machine.c') or
            new_are({'lib/machine.c': c_file('old'), 'lib/copy.c': c_file('old')}, 'lib/copy.c'))


def name_alone_exempts_nothing():
    return new_are({'lib/a/machine.c': c_file('new')}, 'lib/a/machine.c')


def file_in_a_vacated_place_is_new():
    return new_are({'lib/machine.c': c_file('old'), 'organisms/a/machine.c': c_file('new')}, 'organisms/a/machine.c')


def followed_move_outlasts_a_rewrite():
    with Tree(tree({'lib/moved.c': c_file('old'), 'lib/new.c': c_file('new')})) as root:
        subprocess.run([os.path.join(ROOT, 'tools/exempt.py'), '--root', root, '--follow'], check=True,
                       stdout=subprocess.DEVNULL)
        with open(os.path.join(root, 'lib/moved.c'), 'w', encoding='utf-8') as f:
            f.write(c_file('other'))
        found = run('exempt.py', root)
    return None if found == (0, 'lib/new.c\n') else str(found)


def missing_linter_is_skipped():
    for tool in ('check-c', 'check-js'):
        with Tree({}) as empty:
            p = subprocess.run([sys.executable, os.path.join(ROOT, 'tools', tool)], env={'PATH': empty},
                               capture_output=True, text=True, check=False)
        if p.returncode != 77 or 'skipped' not in p.stdout:
            return str(p)
    return None


if __name__ == '__main__':
    sys.exit(main([new_c_is_refused, good_c_passes, only_unchanged_c_is_spared_since_a_commit, moved_c_is_spared,
                   new_javascript_is_refused, typescript_example_is_refused, good_javascript_passes, moved_javascript_is_spared,
                   rewritten_in_place_is_old, copy_is_new,
                   name_alone_exempts_nothing, file_in_a_vacated_place_is_new, followed_move_outlasts_a_rewrite,
                   missing_linter_is_skipped]))
