"""`coalition build` for Python: test_build_python.py COALITION. Speaks TAP."""
import json
import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import wasm_bed
from build_bed import COMPILE_S, assert_same_as_native, build, file_for, renumbered, run_build, use_python
from coalition import MosaikError
from coalition.organism import Replica
from frame import PROGRAM, ROOT, facts, main, write

SAMPLES = Path(ROOT, 'lib/organism/test')
PROBE = Path(ROOT, 'test/program/probe_organism.py')
HEAD = 'schema_version = 1\nkind = "organism"\nname = "test"\n[content]\n'
POLL = re.search(r'(?ms)^```python\n(from coalition.organism .*?)^```', Path(ROOT, 'README.md').read_text())[1]
OWN_PYTHON = '--python', '%d.%d' % sys.version_info[:2]


def same_as_native(folder, script, file, *options):
    built = build(script, '-o', Path(folder, 'module.wasm'))
    return assert_same_as_native(built, [sys.executable, script], file, *options, native_options=OWN_PYTHON)


def examples(folder):
    """the README's example, timers, revisions, grown types, ranges and signatures give the native results"""
    use_python()
    results = [same_as_native(folder, write(folder, 'poll.py', POLL), write(folder, 'native.toml', HEAD + 'type = "poll"\n'))]
    for name in 'auction', 'permits':
        results.append(same_as_native(folder, Path(ROOT, f'examples/{name}.py'), Path(ROOT, f'examples/{name}.toml')))
    for name in 'bank', 'scores':
        results.append(same_as_native(folder, SAMPLES / f'{name}.py', SAMPLES / f'{name}.toml', '--commands', SAMPLES / f'{name}.samples'))
    assert len(set(results)) == len(results)


def template(folder):
    """a new project builds from its folder"""
    use_python()
    facts('new', 'organism', 'pledges', '--lang', 'python', cwd=folder)
    project = Path(folder, 'pledges')
    assert_same_as_native(build(project), [sys.executable, project / 'pledges.py'], project / 'example.toml', native_options=OWN_PYTHON)


def probe(folder):
    """standard modules and bugs act as they do natively; a module has no memory of calls, files, clock or entropy"""
    use_python()
    native_file = write(folder, 'native.toml', HEAD + 'type = "probe"\n')
    module_file = file_for(build(PROBE, '-o', Path(folder, 'module.wasm')), native_file)
    module = PROGRAM, 'check', 'organism', module_file
    native = sys.executable, PROBE, 'check', 'organism', native_file, *OWN_PYTHON

    def check(words, *commands):
        samples = write(folder, 'samples', '\n'.join(map(json.dumps, commands)))
        return subprocess.run([*words, '--commands', samples, '--count', '0', '--verbose'], capture_output=True, text=True, timeout=COMPILE_S)

    def results(words, *commands):
        ran = check(words, *commands)
        assert ran.returncode == 0, ran
        return re.findall(r'result: state \w+, (.*)', ran.stdout)[1:1 + len(commands)]

    def failure(words, what):
        ran = check(words, {'Fail': {'what': what}})
        assert (found := re.search('the rule Fail failed: (.*); fix', ran.stderr)), ran
        return found[1]

    shared = 'Modules', {'Fail': {'what': 'refuse'}}
    expected = {**{f'to {what}': 'module has no files' for what in ('open', 'write', 'listdir', 'urandom', 'uuid', 'now', 'sleep')},
                **{f'to {what}': 'module has no clock' for what in ('time', 'process_time', 'strftime', 'today')},
                **{f'to {what}': 'module has no entropy' for what in ('random', 'shuffle')},
                'to import': 'socket was not loaded', 'parser': 'MemoryError', 'huge': 'MemoryError',
                **dict.fromkeys(('through_c', 'getattr', 'repr', 'json'), 'RecursionError')}
    modules, refusal, *counts = results(module, *shared, 'Count', 'Count', *({'Attempt': {'what': what}} for what in expected))
    assert [modules, refusal] == (natively := results(native, *shared)), (modules, refusal, natively)
    assert 'Fraction(5, 12)' in modules and 'no: é' in refusal, natively
    assert counts[:2] == ['answer 1', 'answer 1'], counts
    assert len(counts[2:]) == len(expected) and all(part in answer for part, answer in zip(expected.values(), counts[2:])), counts
    for what in 'value', 'assert':
        assert failure(module, what) == failure(native, what)
    for what, error in {'recursion': 'RecursionError', 'fill': 'MemoryError', 'exit': 'SystemExit'}.items():
        assert re.fullmatch(rf'{error}: .*\(probe_organism.py:\d+\)', why := failure(module, what)), why


COMMON = '''
import argparse, colorsys, configparser, csv, difflib, fnmatch, getopt, gettext, glob, html.parser, http, importlib.abc
import importlib.resources, importlib.util, logging, pathlib, pickle, pkgutil, platform, queue, secrets, shlex, shutil, signal
import importlib.metadata, tempfile, threading, tomllib
from coalition.organism import Map, Organism, command
logging.basicConfig(format='%(asctime)s %(levelname)s %(message)s')
ABSENT = importlib.util.find_spec('absent')

class Common(Organism):
    seen: Map[str, str]

    @command
    def use(self) -> str:
        self.seen['system'] = platform.system() + platform.python_version()
        parser, waiting = argparse.ArgumentParser('x'), queue.Queue()
        parser.add_argument('-n', type=int)
        waiting.put(1)
        print('# printed', end='!\\n')
        try:
            int('x')
        except ValueError:
            logging.exception('logged')
        return repr([list(csv.reader(['a,"b,c"'])), pathlib.Path('/a/b.c').as_uri(), parser.parse_args(shlex.split('-n "3"')),
                     parser.format_usage(), ABSENT, importlib.util.find_spec('csv').name, platform.python_implementation(),
                     tomllib.loads('a = 1'), pickle.loads(pickle.dumps({1: 'é'})), html.unescape('&lt;'), waiting.get()])

    @command
    def fail(self, text: str) -> None:
        raise ValueError(text)

if ABSENT:
    def unused():
        import absent
'''


def common_imports(folder):
    """Replica runs a module; common imports give the native results, and its log is shown"""
    use_python()
    module = build(script := write(folder, 'common.py', COMMON))['file']
    common = runpy.run_path(script)['Common']
    client = Replica(common, module=module).client()
    assert client.use() == Replica(common).client().use() and client.seen['system'].startswith('wasi3.13'), dict(client.seen)
    poll = runpy.run_path(write(folder, 'poll.py', POLL))['Poll']
    for attempt, part in (lambda: client.fail('語\x1b' * 200), '(common.py:29)'), (lambda: Replica(poll, module=module), 'other layouts'):
        try:
            raise AssertionError(attempt())
        except MosaikError as error:
            assert part in str(error), error
    ran = subprocess.run([PROGRAM, 'check', 'organism', module, '--commands', write(folder, 'samples', '"Use"'), '--count', '0', '--verbose'],
                         capture_output=True, text=True, timeout=COMPILE_S)
    assert re.search(r'Use: # printed!\n.*Use: 20\d\d-.* ERROR logged\n.*Traceback.*\n.*common.py", line 20', ran.stderr), ran


def project_with_modules(folder):
    os.makedirs(Path(folder, 'rules/limits'))
    write(folder, 'poll.py', POLL.replace("        if self.sender in", "        import boot\n        if boot.CLOSED or self.sender in"))
    write(folder, 'boot.py', 'from rules.limits import NAMES\nCLOSED = not list(NAMES)\n')
    write(folder, 'rules/limits/__init__.py', 'from .names import NAMES\n')
    write(folder, 'rules/limits/names.py', 'NAMES = {"north", "south", "east", __file__}\n')
    return folder


def fails(status, *args, **how):
    ran = run_build(*args, **how)
    assert (ran.returncode, ran.stdout) == (status, ''), ran
    return ran.stderr


def next_release(folder):
    """the hashes of the module and its interpreter depend neither on our release number nor on the engine that runs the build"""
    use_python()
    script = write(folder, 'poll.py', POLL)
    first, second = (build(script, program=program, env={**os.environ, 'COALITION_WASMTIME': wasm_bed.engine_of(line)})
                     for program, line in ((PROGRAM, 48), (renumbered(folder), 51)))
    assert first == second and first['interpreter'], (first, second)


def reproducible(folder):
    """two users get the same module in different folders, and the second needs only a copy of the interpreter"""
    use_python()
    first, second = project_with_modules(Path(folder, 'north')), project_with_modules(Path(folder, 'some where/else'))
    built = build(first)
    (second / 'poll.py').write_text((first / 'poll.py').read_text(), encoding='utf-8-sig', newline='\r\n')  # as saved on Windows
    other = {**os.environ, 'HOME': folder, 'XDG_CACHE_HOME': '', 'COALITION_INTERPRETER': '', 'PATH': '/nonexistent',
             'PYTHONHASHSEED': '7', 'TZ': 'Asia/Tokyo'}
    assert '--install' in (said := fails(1, second, env=other)) and '--interpreter' in said, said
    changed = bytearray(Path(first, 'code', built['interpreter'] + '.wasm').read_bytes())
    changed[-2] ^= 1
    Path(folder, 'changed.wasm').write_bytes(changed)
    assert 'is not the interpreter' in fails(2, second, '--interpreter', Path(folder, 'changed.wasm'), env=other)
    assert build('poll.py', '--interpreter', first, cwd=second, env=other)['hash'] == built['hash']
    shutil.rmtree(second / 'code')
    assert build(second, '--check', built['file'], env=other)['matches']
    assert b'PYTHON SOFTWARE FOUNDATION LICENSE' in changed


def mistakes(folder):
    """the build names the place of what a module cannot do, and the script can read no other file"""
    use_python()
    write(folder, 'secret.py', 'hidden')
    os.makedirs((project := Path(folder, 'project')) / 'x')
    write(project, 'node.key', 'hidden')
    (project / 'link.py').symlink_to('node.key')
    write(project, 'broken.py', '\n\ndef f(:\n')
    second = 'class Other(Organism):\n    n: Map[str, u64]\n    @command\n    def f(self) -> None: pass\n'
    prying = ('import _boot\nnames = "node.key", "link.py", "../secret.py", "x/../../secret.py"\n'
              'raise ValueError([_boot.read(f"project/{name}") for name in names])\n')
    for source, part in {
            'def f():\n    try:\n        import ssl\n    except ImportError:\n        import socket\n' + POLL:
                'poll.py:5: ModuleNotFoundError: socket is not available in a WebAssembly module',
            'from coalition import Agent\n': 'poll.py:1: ImportError: coalition.Agent is not available',
            'import yaml\n': 'copy it beside the script',
            'import broken\n': 'broken.py:3: SyntaxError',
            'lazy import json\n': 'poll.py:1: SyntaxError: invalid syntax; a module runs Python 3.13, which lacks',
            'class Tree:\n    left: Tree | None\n': "poll.py:2: NameError: name 'Tree' is not defined; a module runs Python 3.13",
            'open("node.key")\n': 'poll.py:1: PermissionError: [Errno 76] a WebAssembly module has no files',
            prying: 'ValueError: [None, None, None, None]',
            POLL.replace('    @command', '    def drive(self, io):\n        import socket\n\n    @command'): 'driver',
            POLL.replace('if __name__', second + 'if __name__').replace('main()', 'main(Other)'): 'choose with --type: poll, other'}.items():
        assert part in (said := fails(1, write(project, 'poll.py', source))), said
    assert build(project, '--type', 'other')['type'] == 'other'
    ran = run_build(write(project, 'poll.py', POLL.replace('        return', '        print(option)\n        return')))
    assert 'poll.py calls print()' in ran.stdout and 'needs its interpreter' in ran.stdout, ran
    (project / 'poll.py').write_text(POLL, encoding='utf-16')
    assert 'poll.py is encoded in UTF-16' in fails(2, project) and 'UTF-16' in fails(1, project / 'poll.py')


main(examples, template, probe, common_imports, reproducible, next_release, mistakes)
