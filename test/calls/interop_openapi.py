#!/usr/bin/env python3
"""Stock generators and validators take openapi.json, and the clients of docs/how-to/integrate.md work with a real gateway.

  interop_openapi.py PROGRAM ZOO
"""
import contextlib
import html
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from described_bed import MARKUP, ZOO, collections_file, does, load, organism_file, publish_hostile
from program import PROGRAM, ROOT, Up
from stock import node_modules, outside
from tap import PATIENCE, play, until

sys.path.insert(0, f'{ROOT}/test/docs')
from run_page import Page, blocks

TSC = 'npx tsc --strict --skipLibCheck --module nodenext'
WRITES = [('vec', 'push-back', 1), ('set', 'add', 1), ('cell', 'write', 1), ('once', 'write', 1), ('queue', 'enqueue', 5, 'a', 1)]
POINT = {'x': -1, 'y': '2'}
LEAST = {'u8': 0, 'u16': 0, 'u32': 0, 'u64': '0', 'u128': '0', 'i8': -2**7, 'i16': -2**15, 'i32': -2**31, 'i64': str(-2**63),
         'i128': str(-2**127), 'flag': False, 'f32': 0.5, 'f64': -1e300, 'type': 'least', 'bytes': '', 'id': 'ab' * 32,
         'peer': '58' + '66' * 31, 'array': 'cd' * 16, 'point': POINT, 'colour': 'Red', 'shape': 'Empty', 'shapes': [],
         'maybe_u64': None, 'maybe_point': None, 'maybe_colour': None}
MOST = LEAST | {'u8': 2**8 - 1, 'u16': 2**16 - 1, 'u32': 2**32 - 1, 'u64': str(2**64 - 1), 'u128': str(2**128 - 1), 'type': 'most',
                'shape': {'Box': POINT}, 'shapes': [None, 'Empty', {'Dot': POINT}], 'maybe_u64': '1', 'maybe_point': POINT,
                'maybe_colour': 'Green'}


def shell(script: str, given: str = '', fails: bool = False) -> str:
    ran = subprocess.run(['sh', '-ec', script], input=given, text=True, capture_output=True, timeout=10 * PATIENCE)
    assert (ran.returncode != 0) == fails, (script, ran.stdout, ran.stderr)
    return ran.stdout + ran.stderr


def use_generators() -> None:
    """Puts the pinned packages into this folder, in place of the manual's `go get` and `npm install`."""
    tools = outside('openapi')
    caches = json.loads(shell('go env -json GOCACHE GOMODCACHE'))
    os.environ.update(caches, GOPROXY='off', GOTOOLCHAIN='local', npm_config_offline='true', npm_config_update_notifier='false')
    for name in 'go.mod', 'go.sum', 'package.json':
        shutil.copy(tools / name, name)
    os.mkdir('node_modules')
    for package in (tools / 'node_modules').iterdir():
        Path('node_modules', package.name).symlink_to(package)


@contextlib.contextmanager
def started(log: Path, *words: str, env: dict[str, str] | None = None) -> Iterator[subprocess.Popen[bytes]]:
    with log.open('w') as out, subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, env=env) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def gateway() -> Iterator[dict[str, str]]:
    """A gateway for `site` with a new key, as the environment of the manual's programs."""
    log = Path(tempfile.mkdtemp(dir='.'), 'out')
    with started(log, PROGRAM, 'gateway', 'site', '--listen', '127.0.0.1:0', '--dir', f'{log.parent}/state', '--json'):
        until(lambda: '\n' in log.read_text(), 'the gateway')
        facts = json.loads(log.read_text().splitlines()[0])
        yield os.environ | {'GATEWAY': facts['url'], 'TOKEN': Path(facts['token_file']).read_text().strip()}


def fetch(env: dict[str, str], path: str, body: object = None) -> Any:
    request = urllib.request.Request(env['GATEWAY'] + path, None if body is None else json.dumps(body).encode(),
                                     {'Authorization': f'Bearer {env["TOKEN"]}', 'Content-Type': 'application/json'})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as response:
        return json.load(response)


def follows_live(*client: str) -> None:
    """On a new poll, the client casts the first vote itself, and then sees somebody else's."""
    log = Path('client.out')
    with Up(tempfile.mkdtemp(dir='.'), 'trial.toml', ['--program', 'poll.py']) as up:
        does('handshake', up.dir, '-o', 'site')
        with gateway() as env, started(log, *client, env=env) as process:
            until(lambda: 'tea 1' in log.read_text(), 'the first entry')
            does('call', 'site', 'poll', 'vote', '{"option": "coffee"}', '--timeout', PATIENCE)
            assert process.wait(PATIENCE) == 0 and log.read_text() == 'voted 1 read 1\ntea 1\ncoffee 1\n', log.read_text()


def install_client() -> None:
    """In place of the manual's `make npm` and `npm install`. $CLIENT_MODULE names a module that is built already."""
    module = os.environ.get('CLIENT_MODULE', str(Path(PROGRAM).parents[2] / 'client'))
    if 'CLIENT_MODULE' not in os.environ:
        outside('zig')
        shell(shlex.join([f'{ROOT}/tools/client-wasm', module]))
    shell(shlex.join([f'{ROOT}/tools/pack-npm', module, 'packed']))
    os.rename('packed/npm', 'node_modules/coalition-client')
    Path('node_modules/ws').symlink_to(node_modules('web') / 'ws')


def manual() -> None:
    """the manual's commands work; its Go and TypeScript clients vote, read and follow, and do not compile when misspelt"""
    folder = os.getcwd()
    os.mkdir('here')
    os.chdir('here')
    use_generators()
    page = Page(folder, [PROGRAM])
    page.env['SOURCE'] = ROOT
    exports = ''  # a reader's shell keeps them
    try:
        for block in blocks(Path(ROOT, 'docs/how-to/integrate.md').read_text()):
            if block.script.startswith('node page.mjs'):
                install_client()
            own, block.script = block.script, exports + block.script
            why = page.judge(block)
            assert why is None, f'line {block.line}: {why}'
            exports += ''.join(line for line in own.splitlines(True) if line.startswith('export '))
    finally:
        page.stop()
    follows_live('./vote')
    follows_live('node', 'vote.mjs')
    assert 'unknown field Opton' in shell('sed -i s/Option:/Opton:/ vote.go; go build -o vote .', fails=True)
    assert "'opton' does not exist" in shell(f'sed -i s/option:/opton:/ vote.mts; {TSC} vote.mts', fails=True)


def assert_valid(folder: str, values: list[tuple[Any, Any]]) -> None:
    """The document is valid, the values fit their schemas, and the code of both generators compiles."""
    shutil.copy(Path(ROOT, 'test/calls/check_document.mjs'), '.')
    shell(f'''npx openapi-typescript {folder}/openapi.json -o api.ts
              {TSC} --checkJs --noEmit api.ts check_document.mjs
              go tool oapi-codegen -generate types,client,skip-prune -package api -o api.go {folder}/openapi.json
              go build .''')
    shell('node check_document.mjs', json.dumps({'document': load(f'{folder}/openapi.json'), 'values': values}))
    does('handshake', folder, '-o', f'{folder}-3.1', '--openapi', '3.1')
    shell('node check_document.mjs', json.dumps({'document': load(f'{folder}-3.1/openapi.json'), 'values': values}))


def schema_of(part: Any) -> Any:
    return part['content']['application/json']['schema']


def read_all(env: dict[str, str]) -> list[tuple[Any, Any]]:
    """The first page and the first entry of each surface, with their schemas."""
    document, values = load('site/openapi.json'), []
    assert [server['url'] for server in document['servers']] == ['http://127.0.0.1:7790']
    assert fetch(env, '/openapi.json') == document | {'servers': [{'url': '/'}, {'url': env['GATEWAY']}]}
    paths = document['paths']
    for path in (path.removesuffix('/watch') for path in paths if path.endswith('/watch')):
        page = fetch(env, path)
        first = (page.get('entries') or page['items'])[0]
        values.append((schema_of(paths[path]['get']['responses']['200']), page))
        if 'entries' in page:
            key = first['key'] if isinstance(first['key'], str) else json.dumps(first['key'])
            values.append((schema_of(paths[f'{path}/entry']['get']['responses']['200']),
                           fetch(env, f'{path}/entry?proof=true&key={urllib.parse.quote(key)}')))
    return values


def every_type() -> None:
    """the document for every kind of type is valid, is the gateway's too, and fits what the gateway takes and gives"""
    use_generators()
    with Up('.', organism_file('zoo', operator=False), ['--program', ZOO]) as up:
        does('handshake', up.dir, '-o', 'site')
        paths, values = load('site/openapi.json')['paths'], []
        with gateway() as env:
            for name, body in ('Put', LEAST), ('Put', MOST), ('Echo', POINT), ('Ping', None):
                operation, result = paths[f'/v1/zoo/calls/{name}']['post'], fetch(env, f'/v1/zoo/calls/{name}', body or {})
                assert result['answer'] == body, result
                values.append((schema_of(operation['responses']['200']), result))
            values += read_all(env)
    arguments = schema_of(paths['/v1/zoo/calls/Put']['post']['requestBody'])
    wrong: list[dict[str, Any]] = [{'u8': 256}, {'u64': 1}, {'id': 'ab'}, {'colour': 'Blue'}, {'shape': None}, {'flg': True}]
    assert_valid('site', [*values, (arguments, LEAST), (arguments, MOST), *(({'not': arguments}, LEAST | w) for w in wrong)])


def every_surface() -> None:
    """the same for the other kinds of surface, and the document for the modules is valid"""
    use_generators()
    with Up('.', collections_file()) as up:
        does('handshake', up.dir, '-o', 'site')
        for kind, *write in WRITES:
            does('collection', 'write', 'site', 'shelf', kind, kind, *write, '--key', up.key, '--timeout', PATIENCE)
        with gateway() as env:
            values = read_all(env)
    assert_valid('site', values)
    does('handshake', Path(ROOT, 'test/program/complete.toml'), '-o', 'modules')
    assert_valid('modules', [])


def hostile() -> None:
    """a stranger's descriptions render as plain text in CommonMark, and stay comments in generated code"""
    use_generators()
    publish_hostile()
    assert_valid('hostile', [])
    code = shell(f'{TSC} --removeComments --declaration api.ts; cat api.d.ts api.js; grep -v "^\\s*// " api.go')
    assert 'panic(1)' in Path('api.go').read_text() and 'panic(1)' in Path('api.ts').read_text()
    assert not any(part in code for part in ('panic(1)', 'const hacked', 'touch hacked', 'alert'))
    paths = load('hostile/openapi.json')['paths']
    rendered = shell('npx commonmark', '\n\n'.join(paths[f'/v1/zoo/calls/Say{i}']['post']['description'] for i in range(len(MARKUP))))
    assert rendered.count('<') == 2 * len(MARKUP) and html.unescape(rendered) == ''.join(f'<p>{t}</p>\n' for t in MARKUP), rendered


with tempfile.TemporaryDirectory(prefix='openapi-') as top, contextlib.chdir(tempfile.mkdtemp(dir=top)):
    failed = play([every_type, every_surface, hostile, manual], between=lambda: os.chdir(tempfile.mkdtemp(dir=top)))
sys.exit(1 if failed else 0)
