#!/usr/bin/env python3
"""Guests under software emulation, with QEMU, OVMF and swtpm: what they run, show and refuse.

  live_guest.py PROGRAM
"""
import contextlib
import hashlib
import http.server
import io
import json
import os
import sys
import tarfile
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

import guest_bed
from frame import facts, refused, run, write
from guest_bed import HOST, Guest, Image, build
from node_bed import subfolder, toml_lines
from tap import PATIENCE, free_port, play, skip_all, until

SERVE = '''# edition 1
echo "input: $(cat /run/input/deep/er/note) $(cat /run/input/empty)."
echo "workload: $(sha256sum /run/workload/*)"
echo "host: $(wget -qO- $(cat /run/input/url))"
touch /run/input/new /run/workload/new
grep /run/input /proc/mounts
sh -c 'true & echo $! >/tmp/orphan'
while [ -e /proc/$(cat /tmp/orphan) ]; do :; done
coalition image check --print-quote $(ls /run/input/other.json)
coalition host start --unsupervised --found /etc/node.toml &
trap 'kill $!; wait $!; exit $((40 + $?))' TERM
echo serving
wait
'''
SANDBOX = '''echo 1 >/proc/sys/net/ipv4/ip_forward
echo "host: $(wget -qO- $(cat /run/input/url) 2>&1)"
hash=$(ls /run/workload)
sed s/HASH/$hash/g /etc/order.json | coalition-run start -
echo 'echo "sandbox: $(/bin/busybox hostname)"' | coalition-run enter $hash
exec coalition image check
'''


class Hello(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'hello')

    def log_message(self, *_: object) -> None:
        pass


class Scene:
    def __init__(self, folder: str, url: str) -> None:
        self.folder, self.port = folder, free_port()
        self.emulator, self.input = os.path.join(folder, 'emulator'), subfolder(folder, 'input')
        self.attest = os.path.join(self.emulator, 'attest.toml')
        facts('emulator', self.emulator, '--mr-td', '11' * 48, '--rtmr1', '22' * 48)  # no guest may quote these
        self.peer = facts('key', 'new', os.path.join(self.input, 'node.key'))['peer']
        self.workload = os.path.join(folder, 'workload.tar')
        with tarfile.open(self.workload, 'w') as tar:
            for name in 'bin/sh', 'bin/busybox':
                entry, content = tarfile.TarInfo(name), Path('/usr/bin/busybox').read_bytes()
                entry.mode, entry.size = 0o755, len(content)
                tar.addfile(entry, io.BytesIO(content))
        write(subfolder(subfolder(self.input, 'deep'), 'er'), 'note', 'grüße')
        write(self.input, 'empty', '')
        write(self.input, 'url', url)
        write(subfolder(self.input, 'etc'), 'serve', 'echo replaced')
        self.node = write(folder, 'node.toml', toml_lines(
            key='/run/input/node.key', dir='/var/lib/node', listen=f'0.0.0.0:{self.port}', advertise=f'127.0.0.1:{self.port}',
            components=[dict(file='/run/input/coalition.toml', component='atlas')], attest=dict(source='configfs-tsm')))
        self.image = self.build('image', SERVE)
        self.file = write(self.input, 'coalition.toml', f'''schema_version = 1
instance_name = "guests"
operator = "{self.peer}"
[atlas]
instance = "default"
acl = [{self.image.clause.replace('"tdx"', '"peer-tdx"')}]
public = "write"
committee = ["{self.peer}@127.0.0.1:{self.port}"]
''')

    def build(self, name: str, script: str) -> Image:
        files = {'/etc/serve': write(self.folder, 'serve', script), '/etc/node.toml': self.node}
        return build(self.folder, ['busybox', 'sh', '/etc/serve'], files, name, self.workload, programs=['coalition'])

    def boot(self, image: Image) -> Guest:
        return Guest(image, self.emulator, self.input, [self.port], self.workload, ['--outgoing'])

    def read(self) -> tuple[int, str, list[str]]:
        return run('atlas', 'list', self.file, '--attest', self.attest)


def bad_input(s: Scene) -> None:
    """what cannot reach a guest is refused by name, and the arguments for TDX are printed"""
    boot = 'image', 'boot', s.image.dir, '--workload', s.workload
    refused(2, 'give it with --workload', *boot[:3], '--emulate')
    refused(2, '--forward 1:x', *boot, '--forward', '1:x')
    refused(2, 'takes a folder', *boot, '--emulate', '--input', s.workload)
    refused(2, 'No such file', *boot, '--emulate', '--input', s.folder + '/none')
    folder = subfolder(s.folder, 'linked')
    os.symlink(s.workload, folder + '/link')
    refused(2, 'linked/link: the input can have only regular files', *boot, '--emulate', '--input', folder)
    refused(2, 'runs in a guest', 'image', 'check')
    status, out, _ = run(*boot, '--dry-run')
    words = out.splitlines()
    assert status == 0 and json.loads(words[words.index('-object') + 1])['qom-type'] == 'tdx-guest', out
    assert words[words.index('-append') + 1] == facts('image', 'measure', s.image.dir)['cmdline']
    assert 'restrict=on' in out and 'restrict=on' not in run(*boot, '--dry-run', '--outgoing')[1]


def admitted(s: Scene) -> None:
    """the clause of `image measure` admits the guest's node, which stops cleanly"""
    with s.boot(s.image) as g:
        g.wait_for('serving')
        assert g.wait_for('input: ') == 'grüße .' and g.wait_for('host: ') == 'hello', g.output
        assert g.wait_for('workload: ').split()[0] == hashlib.sha256(Path(s.workload).read_bytes()).hexdigest()
        assert g.output.count('Read-only file system') == 2 and 'noexec' in g.output and 'replaced' not in g.output, g.output
        assert 'PASSED' in g.output and all(f'quoted   {pin}' in g.output for pin in s.image.pins.values()), g.output
        quote = write(s.folder, 'quote', g.wait_for('\nquote '))
        facts('check', 'tdx', quote, '--root', s.emulator + '/root.pem', '--collateral', s.emulator + '/collateral/emulator.json')
        until(lambda: s.read()[0] == 0, 'an answer of the guest', 3 * PATIENCE)
        assert g.stop() == 40, g.output


def children(pid: int) -> list[int]:
    found = []
    for stat in Path('/proc').glob('[0-9]*/stat'):
        with contextlib.suppress(OSError):
            if int(stat.read_text().rpartition(')')[2].split()[1]) == pid:
                found.append(int(stat.parent.name))
    return found


def runs(pid: int) -> bool:
    with contextlib.suppress(OSError):
        return Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[0] != 'Z'
    return False


def changed(s: Scene) -> None:
    """with one changed byte it is refused, `image check` names the initrd, and SIGKILL leaves no process"""
    write(s.input, 'other.json', Path(s.image.dir, 'manifest.json').read_bytes())
    with s.boot(s.build('changed', SERVE.replace('edition 1', 'edition 2'))) as g:
        g.wait_for('serving')
        for finding in 'mr_td: ok', 'rtmr1: ok', 'rtmr2: MISMATCH', '"Linux initrd") differs from the computed one: initrd', 'FAILED':
            assert finding in g.output, g.output

        def is_refused() -> bool:
            status, _, errors = s.read()
            assert status != 0
            return 'rtmr2 is not the required one' in ' '.join(errors)
        until(is_refused, 'the refusal', 3 * PATIENCE)
        started = children(g.process.pid)
        assert len(started) == 2
    until(lambda: not any(map(runs, started)), 'the end of QEMU and swtpm')


def swapped(s: Scene) -> None:
    """with another archive the command never runs"""
    other = write(s.folder, 'other.tar', Path(s.workload).read_bytes()[:-1] + b'\1')
    with Guest(s.image, s.emulator, s.input, workload=other) as g:
        assert g.wait() == 125 and 'the workload is refused' in g.output and 'input:' not in g.output, g.output


def sandbox(s: Scene) -> None:
    """by default a guest reaches no host, runs the runner's sandbox, and has no quote without an emulator"""
    order = dict(grant='HASH', image='HASH', size=1 << 30, millicores=1000, ram_mib=256, deny=['10.0.2.0/24'], ca=s.peer, host='11' * 32,
                 port=0, until=1 << 32, ends='process') | {'from': ['/run/workload']}
    files = {'/etc/serve': write(s.folder, 'serve', SANDBOX), '/etc/order.json': write(s.folder, 'order.json', json.dumps(order))}
    image = build(s.folder, ['busybox', 'sh', '/etc/serve'], files, 'sandbox', programs=['coalition', 'ip', 'nft', 'tar'],
                  modules=['veth', 'nft_ct', 'nft_masq', 'nft_chain_nat'])
    with Guest(image, input=s.input, workload=s.workload) as g:
        assert g.wait() == 1, g.output
        assert "can't connect" in g.wait_for('host: ') and g.wait_for('sandbox: ') == 'grant', g.output
        for finding in 'quote: NONE', 'rtmr1: ok', 'rtmr2: ok', 'FAILED':  # by the log, with this boot's workload
            assert finding in g.output, g.output


@contextlib.contextmanager
def serving() -> Iterator[str]:
    with http.server.HTTPServer(('127.0.0.1', 0), Hello) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f'http://{HOST}:{server.server_port}/'


if __name__ == '__main__':
    CASES = [bad_input, admitted, changed, swapped, sandbox]
    if why := guest_bed.missing():
        skip_all(CASES, why)
    with tempfile.TemporaryDirectory() as top, serving() as hello:
        sys.exit(1 if play(CASES, Scene(top, hello)) else 0)
