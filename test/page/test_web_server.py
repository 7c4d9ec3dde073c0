"""What the server of `coalition up --web` serves and refuses. Speaks TAP.

It only passes the client's module on, so any WebAssembly file will do here."""
import http.client
import os
import shutil
import sys
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

from program import FILE, ROOT, Up, run
from tap import PATIENCE, play
from web_bed import url_of

MODULE = b'\0asm\1\0\0\0' + bytes(9 << 20)  # more than a socket's queue holds
DEVELOPMENT = 'http://localhost:5173'


def fetch(up, path, method='GET', **headers):
    connection = http.client.HTTPConnection(urlsplit(url_of(up, 'site')).netloc, timeout=PATIENCE)
    connection.request(method, path, headers=headers)
    response = connection.getresponse()
    response.body = response.read()
    connection.close()
    return response


def put(path, text='secret'):
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)


def own_files(up, site):
    """it serves the explorer under a strict policy, the whole client, and a handshake that binds"""
    policy = fetch(up, '/_coalition/').headers['Content-Security-Policy']
    assert "default-src 'none'" in policy and "'unsafe-" not in policy
    for folder, prefix in ('npm', 'client/'), ('programs/coalition/up/page', ''):
        for script in Path(ROOT, folder).glob('*.js'):
            if script.name in ('node.js', 'write-types.js'):  # these run only in Node
                continue
            assert fetch(up, f'/_coalition/{prefix}{script.name}').body == script.read_bytes(), f'add {script} to web_files'
    assert fetch(up, '/_coalition/client/client.wasm').body == MODULE
    put(site.parent / 'fetched.json', fetch(up, '/_coalition/handshake.json').body.decode())
    assert run('atlas', 'list', site.parent / 'fetched.json').status == 0


def site_files(up, site):
    """it serves a folder's present files with their types"""
    for text in 'first', '':
        put(site / 'a b/index.html', text)
        page = fetch(up, '/a%20b/?x=1')
        assert (page.status, page.body.decode(), page.headers.get_content_type()) == (200, text, 'text/html')
    assert fetch(up, '/a%20b').headers['Location'] == './a%20b/'


def private_files(up, site):
    """it serves no key, dot file, data of a node or file outside the folder"""
    for name in '.env.json', '.git/a.txt', '../outside.txt', '../site2/a.txt', 'state/a.json', 'a.toml':
        put(site / name)
    put(site / 'pem.txt', '-----BEGIN EXAMPLE-----')
    shutil.copy(up.key, site / 'key.txt')
    os.mkfifo(site / 'pipe.txt')
    links = {'out.txt': '../outside.txt', 'near.txt': '../site2/a.txt', 'dot.txt': '.env.json', 'toml.txt': 'a.toml', 'data.json': 'state/a.json'}
    for name, target in links.items():
        (site / name).symlink_to(target)
    for path in (*links, '.env.json', '%2egit/a.txt', '../outside.txt', '%2e%2e%2foutside.txt', 'state/a.json', 'state/operator.key', 'a.toml',
                 'a.toml%00.txt', 'key.txt', 'pem.txt', 'pipe.txt', '_coalition/../a.toml', 'a' * 9000):
        answer = fetch(up, '/' + path)
        assert answer.status in (400, 403, 404) and b'secret' not in answer.body and b'ed25519' not in answer.body, path


def other_sites(up, _):
    """it refuses other hosts and methods, and shares the handshake only with --origin"""
    for host, status in ('localhost:1', 200), ('other.example', 403), ('127.0.0.1.example', 403):
        assert fetch(up, '/_coalition/', Host=host).status == status, host
    assert fetch(up, '/_coalition/', 'POST').status == 405
    for origin, allowed in (DEVELOPMENT, DEVELOPMENT), (DEVELOPMENT + '0', None):
        assert fetch(up, '/_coalition/handshake.json', Origin=origin).headers['Access-Control-Allow-Origin'] == allowed


def mistakes(up, site):
    """a wrong folder, a port in use and a missing module are explained before anything is created"""
    port = urlsplit(url_of(up, 'site')).port
    for words, env, advice in ((['--site', up.dir], {}, 'index.html'), (['--site', site / 'none'], {}, 'No such file'),
                               (['--web-port', port], {}, '--web-port'), (['--web'], {'COALITION_CLIENT_WASM': up.key}, 'make client-wasm'),
                               (['--web'], {'COALITION_CLIENT_WASM': up.key}, '=node_modules/coalition-client/client.wasm')):
        done = run('up', FILE, '--dir', site / 'new', *words, env={**os.environ, **env})
        assert done.status != 0 and advice in done.err and not (site / 'new').exists(), done


with tempfile.TemporaryDirectory() as top:
    root, module = Path(top, 'site'), Path(top, 'client.wasm')
    root.mkdir()
    module.write_bytes(MODULE)
    os.environ['COALITION_CLIENT_WASM'] = str(module)
    with Up(root, more=['--site', root, '--web-port', '0', '--origin', DEVELOPMENT]) as hosts:
        sys.exit(play((own_files, site_files, private_files, other_sites, mistakes), hosts, root) > 0)
