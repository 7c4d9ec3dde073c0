#!/usr/bin/env python3
"""What `meson install` leaves is enough to build an integrator outside the tree.

  test_install.py PROGRAM BUILD SANITIZERS CC...

Installs into a folder of its own (DESTDIR). Speaks TAP.
"""
import glob
import json
import os
import re
import shutil
import site
import subprocess
import sys
from pathlib import Path

import frame
from frame import ROOT
from installation import BUILD, CC, TREE, flags, must, only, prefix, python_environment


def install(folder):
    """the program, the libraries, the headers, the package are installed"""
    assert must(only('bin/coalition'), '--version').split()[:2] == ['coalition', flags('--modversion')[0]]
    for name in ('libmosaik.a', 'libcoalition_organisms.a', 'libmosaik_ffi.so'):
        only('**/' + name)
    package = {os.path.basename(p) for p in glob.glob(ROOT + '/python/coalition/*.py')}
    installed = os.path.dirname(only('**/coalition/_library.py'))
    assert {n for n in os.listdir(installed) if n.endswith('.py')} == package, installed


def headers(folder):
    """each installed header compiles alone as C17, by what was installed, and a program may ignore results"""
    names = [name for name in glob.glob(prefix() + '/include/**/*.h', recursive=True) if '/coalition/pinned/' not in name]
    assert {'ffi.h', 'datum.h', 'price_feed.h', 'twins.h'} <= set(map(os.path.basename, names)), names
    for n, name in enumerate(names):
        frame.write(folder, f'{n}.c', f'#include "{name}"\n')
    must(*CC, '-std=c17', '-Wall', '-Wc11-c23-compat', '-Wno-unknown-warning-option', '-Werror', '-fsyntax-only',
         *flags('--cflags'), *os.listdir(folder), cwd=folder)
    careless = frame.write(folder, 'careless.c', '#include <mosaik/bytes.h>\nvoid f(char *p) { mk_unhex(p, 1, p, 2); }\n')
    must(*CC, '-std=c23', '-Wall', '-Werror', '-fsyntax-only', *flags('--cflags'), careless, cwd=folder)
    checked = subprocess.run([*CC, '-std=c23', '-DMK_CHECK_RESULTS', '-Werror', '-fsyntax-only', *flags('--cflags'), careless],
                             capture_output=True, text=True, check=False)
    assert 'unused-result' in checked.stderr, checked.stderr
    for name in glob.glob(prefix() + '/include/**/*.h', recursive=True):
        with open(name, encoding='utf-8') as header:
            assert '/pinned/' in name or '\n[[nodiscard]]' not in header.read(), f'{name} must use MK_NODISCARD'
    choice = frame.write(folder, 'choice.c', '#include <mosaik/datum.h>\n#define TABLE(F, S) F(S, Red, 0)\n'
                         'MK_CHOICE_DECLARE(color, TABLE)\nMK_CHOICE_DEFINE(color, TABLE)\n')
    must(*CC, '-std=c17', '-Werror', '-fsyntax-only', *flags('--cflags'), '-Wmissing-field-initializers', choice, cwd=folder)


def cplusplus(folder):
    """a C++ program includes all installed headers, and calls the library"""
    names = sorted(glob.glob(prefix() + '/include/**/*.h', recursive=True))
    for name in names:
        with open(name, encoding='utf-8') as header:
            text = header.read()
        forwards = all(line.startswith(('/*', '#include')) for line in text.splitlines())
        assert forwards or 'extern "C" {' in text, f'{name} lacks its extern "C" guards'
    frame.write(folder, 'main.cc', ''.join(f'#include "{n}"\n' for n in names) + """
int main()
{
    mk_roster_change change{};
    return change.new_.n + !mk_str_eq(mk_str_of("a"), MK_STR("a"));
}
""")
    must(*CC, '-std=c++20', '-Wall', '-Werror', 'main.cc', *flags('--cflags', '--libs'), cwd=folder)
    must('./a.out', cwd=folder)


def integrator(folder):
    """examples/integrator.c builds in another folder with pkg-config alone, and runs"""
    header = must(only('bin/coalition'), 'freeze', '--c', ROOT + '/examples/superchain.toml')
    frame.write(folder, 'superchain.h', header)
    with open(ROOT + '/examples/integrator.c', encoding='utf-8') as f:
        frame.write(folder, 'integrator.c', f.read())
    must(*CC, '-I.', 'integrator.c', *flags('--cflags', '--libs'), '-o', 'integrator', cwd=folder)
    p = subprocess.run(['./integrator', 'none.toml', '0' * 64], capture_output=True, text=True, cwd=folder,
                       timeout=60)
    assert (p.returncode, p.stderr) == (1, 'file: none.toml: cannot be read\n'), p


def shelf(folder):
    """so does examples/shelf.c, on the substrate's library"""
    with open(ROOT + '/examples/shelf.c', encoding='utf-8') as f:
        frame.write(folder, 'shelf.c', f.read())
    must(*CC, 'shelf.c', *flags('--cflags', '--libs'), '-o', 'shelf', cwd=folder)
    p = subprocess.run(['./shelf', 'get', 'none.toml', 'x'], capture_output=True, text=True,
                       cwd=folder, timeout=60)
    assert (p.returncode, p.stderr) == (2, 'shelf: none.toml: No such file or directory\n'), p


def skeleton(folder):
    """the skeleton of a built-in service and its unit test build with installed files alone"""
    shutil.copy(ROOT + '/organisms/all.c', folder)
    must(only('bin/coalition'), 'new', 'organism', 'memo', '-o', folder)
    test = Path(folder, 'memo/test/rules.c')  # only the examples of built-in services are compiled in
    test.write_text(test.read_text().replace('_service, NULL', '_service, ' + json.dumps(Path(folder, 'memo/example.toml').read_text())))
    must(*CC, '-I.', *Path(folder).glob('memo/**/*.c'), '-lcoalition_twins', *flags('--cflags', '--libs', 'cmocka'), cwd=folder)
    must('./a.out', cwd=folder)


def package(folder):
    """the Python package finds the library that was installed beside it"""
    env = python_environment()
    out = must(sys.executable, '-c',
               'import coalition; from coalition import _library\nprint(_library._find())\n'
               'with coalition.Agent() as a: print(a.peer)', cwd=folder, env=env).split()
    assert out[0] == only('**/libmosaik_ffi.so') and len(out[1]) == 64, out


def package_is_searched(folder):
    """a Python that searches below the prefix finds the package without PYTHONPATH"""
    staged = [path for path in (TREE.name + f for f in site.getsitepackages()) if path.startswith(prefix() + '/lib/')]
    if not staged:
        raise frame.Missing('this Python searches nowhere below the prefix')
    found = must(sys.executable, '-I', '-S', '-c', 'import importlib.util, site, sys\n'
                 'for folder in sys.argv[1:]: site.addsitedir(folder)\n'
                 'print(importlib.util.find_spec("coalition").origin)', *staged, cwd=folder)
    assert found.strip() == only('**/coalition/__init__.py'), found


def package_elsewhere(folder):
    """a copy of the package asks pkg-config where the library was installed"""
    shutil.copytree(os.path.dirname(only('**/coalition/_library.py')), os.path.join(folder, 'coalition'))
    with open(only('**/coalition.pc'), encoding='utf-8') as f:
        pc = re.sub('^prefix=.*$', 'prefix=' + prefix(), f.read(), flags=re.M)
    frame.write(folder, 'coalition.pc', pc)
    env = {k: v for k, v in python_environment().items() if k != 'LD_LIBRARY_PATH'}
    for path, wanted in ((folder, only('**/libmosaik_ffi.so')), (folder + '/none', None)):
        p = subprocess.run([sys.executable, '-c', 'from coalition import _library\n'
                            'print(_library._find())'], capture_output=True, text=True, cwd=folder,
                           env={**env, 'PYTHONPATH': folder, 'PKG_CONFIG_PATH': path}, timeout=60)
        if wanted:
            assert p.stdout.strip() == wanted, p
        else:
            assert 'libmosaik_ffi.so' in p.stderr and 'make install' in p.stderr and p.returncode, p


def man_pages(folder):
    """each command and service has a man page with its options"""
    for name in re.findall(r'^  (.+?)  ', must(only('bin/coalition'), 'help', '--all'), re.M):
        only(f'share/man/man1/coalition-{name.replace(" ", "-")}.1')
    for name, option in ('atlas-publish', 'successor'), ('check-tdx', 'collateral'), ('collection-txn', 'else'):
        with open(only(f'share/man/man1/coalition-{name}.1'), encoding='utf-8') as f:
            assert re.search(rf'^\.B .*-{option}', f.read(), re.M), name


def completion(folder):
    """bash completes commands, verbs and options, and leaves files to itself"""
    script = '. "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _coalition; echo "${COMPREPLY[@]}"'
    for typed, wanted in {'atl': 'atlas', 'atlas pu': 'publish', 'atlas list ': '', 'up ': '',
                          'up map.toml --di': '--dir', 'collection lease gr': 'grant'}.items():
        got = must('bash', '-c', script, only('**/completions/coalition'), only('bin/coalition'), *typed.split(' '))
        assert got.strip() == wanted, (typed, got)


def samples(folder):
    """each file of a service that a manual names or links is installed"""
    services = Path(ROOT, 'organisms')
    for manual in [*services.glob('*/*.md'), *Path(ROOT).glob('lib/*/*.md'), *Path(ROOT).glob('clients/*/*.md'),
                   *Path(ROOT, 'docs').rglob('*.md')]:
        text = manual.read_text()
        for name in re.findall(r'organisms/[\w/.-]+\.toml', text):
            if Path(ROOT, name).exists():
                only('share/coalition/' + name)
        for name in re.findall(r'\]\(([\w/.-]+\.(?:toml|py|sol))\)', text):
            linked = (manual.parent / name).resolve()
            if manual.parent.parent == linked.parent.parent == services:
                only(f'share/doc/coalition/{linked.relative_to(ROOT)}')


def links(folder):
    """each relative link of an installed page leads to something in share/, which the runtime package has too"""
    share, dead, count = Path(prefix(), 'share').resolve(), [], 0
    for page in share.rglob('*.md'):
        for link in re.findall(r'\]\(([^)#:]+)[)#]', re.sub(r'(?s)```go.*?```', '', page.read_text(encoding='utf-8'))):
            target = (page.parent / link).resolve()
            count += 1
            if not target.exists() or share not in target.parents:
                dead.append(f'{page.relative_to(share)}: {link}')
    assert count > 500 and not dead, (count, dead)
    for page, text in (('docs/tutorials/first-coalition.md', '[agent.py](../../../../coalition/examples/agent.py)'),
                       ('docs/reference/caps.md', '`mosaik/cap.h`'),
                       ('docs/tutorials/contributors.md', 'correlate (`organisms/correlate/machine.c` in the source)')):
        assert text in (share / 'doc/coalition' / page).read_text(encoding='utf-8'), (page, text)


def unit(folder):
    """systemd accepts and enables the unit, and creates its user; the alert rules are installed"""
    only('share/coalition/alerts.yml')
    if not shutil.which('systemd-analyze') or os.getuid() != 0:
        raise frame.Missing('needs systemd and root')
    root = '--root=' + TREE.name
    assert not must('sh', '-c', '"$@" 2>&1', '-', 'systemd-analyze', 'verify', root, '--man=no',
                    '--recursive-errors=no', only('**/coalition.service'))
    must('systemctl', root, 'enable', only('**/coalition.service').removeprefix(TREE.name))
    assert os.path.islink(TREE.name + '/etc/systemd/system/multi-user.target.wants/coalition.service')
    must('systemd-sysusers', root, only('lib/sysusers.d/coalition.conf'))
    must('grep', '^coalition:.*:/var/lib/coalition:', TREE.name + '/etc/passwd')


def make_install(_):
    """`make install` builds every target that is installed"""
    line, = re.findall(r'^tools/build .*', must('make', '-nC', ROOT, 'install'), re.M)
    commands = must('ninja', '-C', BUILD, '-t', 'commands', *(word for word in line.split()[1:] if re.fullmatch(r'\w+/\S+', word)))
    targets = json.loads(must('meson', 'introspect', '--targets', BUILD))
    installed = {os.path.relpath(target['filename'][0], BUILD) for target in targets if target['installed']}
    missing = installed - set(commands.split())
    assert installed and not missing, missing


frame.main(install, make_install, headers, cplusplus, integrator, shelf, skeleton, package, package_is_searched, package_elsewhere,
           man_pages, completion, samples, links, unit)
