"""The committee board/ of every release's archive. As a program, it runs one member until it is killed.

  board_bed.py FOLDER NUMBER
"""
import contextlib
import functools
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import coalition
from coalition import Surface, codec, id_of

ARCHIVES = sorted(path for path in Path(__file__).parent.glob('*.tar.gz') if re.match(r'[0-9a-f]+\.', path.name))
BOARD = {'stable_id': id_of('released.board'), 'deployment': id_of('released.board 1'), 'content': id_of('released.board content')}
SURFACES = STOCK, STEPS, TAGS, LEADER, GENESIS, JOBS, NEWS = (
    Surface('map', 'stock', codec.U64, codec.STR), Surface('vec', 'steps', codec.STR), Surface('set', 'tags', codec.STR),
    Surface('cell', 'leader', codec.STR), Surface('once', 'genesis', codec.STR), Surface('queue', 'jobs', codec.STR, codec.STR),
    Surface('stream', 'news', codec.STR))
FLOOR = 6
BELOW_FLOOR = 'ecab3b9', '22289b03', 'f1e0b37b', '12b695db'  # releases whose committees ran at lower levels


class Board:
    def __init__(self, folder):
        self.folder = Path(folder)
        self.keys = [bytes.fromhex(key) for key in json.loads((self.folder / 'board/keys.json').read_text())]
        self.members = [f'{coalition.peer_of(key)}@127.0.0.1:{27821 + i}' for i, key in enumerate(self.keys)]

    def directory(self, i):
        return self.folder / f'board/m{i}'

    def options(self, i):
        return {'key': self.keys[i], 'dir': str(self.directory(i)), 'listen': self.members[i].split('@')[1], 'components': True}

    def join(self, member):
        member.add_component('board', members=self.members, surfaces=SURFACES, found=False, **BOARD)

    def status(self, program, i):
        """Empty while the member does not answer."""
        ran = subprocess.run([program, 'status', '--node', self.members[i], '--json'], capture_output=True, check=False)
        return next((c for node in json.loads(ran.stdout or '{}').get('nodes', []) for c in node.get('components', [])), {})

    @contextlib.contextmanager
    def bond(self, timeout):
        with coalition.Agent() as agent:
            yield agent.bind('board', members=self.members, **BOARD).wait(timeout)


def unpacked(archive, case):
    """The case, on a fresh copy of the archive without stored/."""
    @functools.wraps(case)
    def on_a_copy():
        with tempfile.TemporaryDirectory(prefix='coalition-released-') as parent:
            (folder := Path(parent, archive.name.removesuffix('.tar.gz'))).mkdir()
            subprocess.run(['tar', '--no-same-owner', '--anchored', '--exclude=./stored', '-xzf', archive, '-C', folder], check=True)
            case(folder)
    on_a_copy.__doc__ = f'{archive.name}: {case.__doc__}'
    return on_a_copy


if __name__ == '__main__':
    board = Board(sys.argv[1])
    with coalition.Agent(**board.options(int(sys.argv[2]))) as host:
        board.join(host)
        while True:
            host.run(1)
