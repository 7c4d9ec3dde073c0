"""The example programs and commands of the manual of release 0.7.0 work with this build.

  examples.py PROGRAM BUILD SANITIZERS CASE...

The archive has each example as a page for test/docs/run_page.py, in a folder with its other files.
"""
import contextlib
import json
import os
import shutil
import sys
import tempfile
from pathlib import Path

import apart
import installation
from archive_bed import SCRATCH, environment, main, must, pristine
from client_bed import packed
from program import PROGRAM, ROOT
from stock import outside
from tap import Missing, note

sys.path += f'{ROOT}/test/docs', f'{ROOT}/test/rust'
import cargo_bed
import run_page

run_page.PATIENCE *= 3  # a block may compile


@contextlib.contextmanager
def example(name, program=PROGRAM, **variables):
    """Gives the folder in which its commands run, and a function that follows some of its pages."""
    folder = Path(tempfile.mkdtemp(dir=SCRATCH.name))
    shutil.copytree(pristine('examples') / name, folder, dirs_exist_ok=True)
    (folder / 'here').mkdir(exist_ok=True)
    for file in folder.glob('*.md'):
        text = file.read_text(encoding='utf-8')
        text = text.replace('client_fingerprint', 'pin')  # the upgrade step: a new handshake has one pin
        # 0.7.0 listed a call as `Vote` only in a pipe. A terminal got this, which a pipe now gets too.
        text = text.replace('```text\nVote\n', '```text\ncommand vote {option:str} -> u64\n')
        file.write_text(text, encoding='utf-8')
    with environment():
        page = run_page.Page(str(folder), [program])
    page.env |= {'SOURCE': str(pristine('examples') / 'source'), **variables}
    page.net, page.door = '127.0.0.', f'127.0.0.1:{run_page.DOOR_PORT}'  # as the frozen files and the defaults have them

    def follow(*files):
        for file in files:
            blocks = run_page.blocks((folder / file).read_text(encoding='utf-8'))
            assert blocks, file
            for block in blocks:
                why = page.judge(block)
                assert why is None, f'examples/{name}/{file}:{block.line}:\n{block.script}{why}'

    try:
        yield folder / 'here', follow
    except AssertionError:
        for log, text in page.logs():
            for line in text.splitlines()[-5:]:
                note(f'{os.path.relpath(log, folder)}: {line}')
        raise
    finally:
        page.stop()


def run(name, *more_pages, **options):
    with example(name, **options) as (_, follow):
        follow('page.md', *more_pages)


def need(*tools):
    if missing := [tool for tool in tools if not shutil.which(tool)]:
        raise Missing(f'needs {" and ".join(missing)}')


def run_c(name):
    """The installation is not at the prefix that it was configured for."""
    need('cc', 'make', 'pkg-config')
    installed = Path(installation.only('**/coalition.pc'))
    folder = Path(tempfile.mkdtemp(dir=SCRATCH.name))
    for file in installed.parent.iterdir():
        lines = file.read_text(encoding='utf-8').splitlines(True)
        (folder / file.name).write_text(''.join(f'prefix={installation.prefix()}\n' if line.startswith('prefix=') else line for line in lines))
    path = os.pathsep.join(filter(None, (str(folder), os.environ.get('PKG_CONFIG_PATH'))))
    run(name, program=installation.only('bin/coalition'), PKG_CONFIG_PATH=path)


def poll():
    """shell and Python: the README's poll, with a pin and proofs"""
    run('poll')


def integrate():
    """shell, Python, HTTP and MCP: a handshake's clients"""
    need('curl')
    with example('integrate') as (here, follow):
        page = here.parent / 'mcp.md'  # the upgrade step: a suggested mandate asks before commands
        text = page.read_text(encoding='utf-8')
        page.write_text(text.replace('--mandate 60/h', '--mandate 60/h --allow-commands'), encoding='utf-8')
        follow('page.md', 'mcp.md')


def reference():
    """shell, Python and HTTP: queries, receipts, read transactions and history"""
    need('curl')
    run('reference', 'python.md', 'http.md')


def bank():
    """shell and Python: four hosts of a bank, an import, an audit and a mirror"""
    with example('bank') as (here, follow):
        page = here.parent / 'page.md'  # the upgrade step: strangers read a composed organism only with --public
        page.write_text(page.read_text(encoding='utf-8').replace('--admit-map users', '--admit-map users --public'), encoding='utf-8')
        follow('page.md')


def team():
    """shell: a society from `society init`, and the tools for work"""
    run('team')
    run('work')


def python():
    """Python: a project of `new organism`, which an MCP client calls, and the reference's organisms"""
    run('organism-python')
    run('organisms')


def c():
    """C: a project of `new organism`, and an embedded map"""
    run_c('organism-c')
    run_c('embedding')


def services():
    """shell, C, Python, MCP and A2A: clients of the included services"""
    need('curl')
    run_c('integrators')
    with example('agents') as (here, follow):
        page = here.parent / 'page.md'  # the upgrade step: an agent that others enrol is public
        page.write_text(page.read_text(encoding='utf-8').replace('-o scout', '-o scout --public'), encoding='utf-8')
        follow('page.md')


def javascript():
    """JavaScript: calls, proofs, read transactions, history and live data in Node"""
    need('curl')
    modules = packed()
    for name in 'integrate', 'reference':
        with example(name) as (here, follow):
            (here / 'node_modules').symlink_to(modules)
            follow('page.md', 'node.md')


def generated(page):
    """The pinned generators stand in for the manual's `go get` and `npm install`."""
    need('curl', 'go')
    tools, caches = outside('openapi'), json.loads(must('go', 'env', '-json', 'GOCACHE', 'GOMODCACHE'))
    with example('integrate', **caches, GOPROXY='off', GOTOOLCHAIN='local', npm_config_offline='true') as (here, follow):
        for name in 'go.mod', 'go.sum', 'package.json':
            shutil.copy(tools / name, here)
        (here / 'node_modules').symlink_to(tools / 'node_modules')
        follow('page.md', page)


def go():
    """Go: a client that is generated from openapi.json"""
    generated('go.md')


def typescript():
    """TypeScript: a client that is generated from openapi.json"""
    generated('typescript.md')


def rust():
    """Rust: a client, a project of `new organism`, and the reference's organisms"""
    cargo_bed.must('cargo', 'fetch', '--locked')
    if apart.leave():  # only now, because that needed crates.io
        apart.loopback_up()
    homes = {f'{tool.upper()}_HOME': os.environ.get(f'{tool.upper()}_HOME', str(Path.home() / f'.{tool}')) for tool in ('cargo', 'rustup')}
    target = Path(os.environ.get('CARGO_TARGET_DIR') or f'{SCRATCH.name}/target')
    options = {'program': installation.only('bin/coalition'), 'SOURCE': installation.only('share/coalition'), 'CARGO_TARGET_DIR': str(target),
               'CARGO_NET_OFFLINE': 'true', 'CARGO_PROFILE_DEV_DEBUG': 'false', **homes}
    with example('organism-rust', **options) as (here, follow):
        (here.parent / 'pledges/target').symlink_to(target)  # where `coalition` looks for the project's program
        follow('page.md')
    run('rust', **options)


CASES = {case.__name__: case for case in (poll, integrate, reference, bank, team, python, c, services, javascript, go, typescript, rust)}
if not sys.argv[4:] or set(sys.argv[4:]) - set(CASES):
    sys.exit(f'{__doc__}\nCases: {" ".join(CASES)}')
main(*(CASES[name] for name in sys.argv[4:]))
