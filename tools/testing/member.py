"""The rules inside a committee member, src/group, that tools/check-layers enforces.

1. A folder uses only those before it in the line `member =` of layers.txt. That covers calls as well as
   includes, because group.h declares functions of every folder.
2. Only raft/ knows Raft. The other folders use core/order.h, and may name only what raft/raft.h declares.
3. The part `g->NAME` is private to its folder, unless its comment says "Also used by FOLDER, ...".
4. raft/frozen/ gets no new users: only the files in FROZEN_USERS may include it, and only its two interfaces.
"""
import re
from collections.abc import Iterator
from pathlib import Path

TOP = 'src/group'
NOT_CODE = re.compile(r'/\*.*?\*/|(?<!#include )"(?:\\.|[^"\\\n])*"', re.S)
DEFINITION = re.compile(r'^(?!static)\w[^;{}()=#]*?\b(mk_\w+)\([^;{}]*\)\n\{', re.M)
PART = re.compile(r'(?:Also used by([\w\s,*]+)\. )?\*/\nstruct mk_(\w+)_part \{')
USE = re.compile(r'#include "(?P<header>[^"]+)"|(?<!struct )(?<!enum )\b(?P<name>mk_\w+)|\b(?:g|group|old)->(?P<part>\w+)')
BEHIND_THE_INTERFACE = 'is private to raft/; use core/order.h'
FROZEN = 'raft/frozen/'
FROZEN_USERS = {'intake.h': ('raft/drive.c', 'raft/raft.c', 'raft/reports.c', 'raft/snapshots.c'),
                'removal.h': ('raft/drive.c', 'raft/prepare.c', 'raft/raft.c', 'raft/start.c')}


def code_of(path: Path) -> str:
    """The text without comments and strings, in the same lines."""
    return NOT_CODE.sub(lambda m: '\n' * m[0].count('\n'), path.read_text('utf-8'))


def check_frozen(path: str, header: str) -> str | None:
    _, frozen, name = header.partition('frozen/')
    if frozen and not path.startswith(FROZEN) and path not in FROZEN_USERS.get(name, ()):
        return f'is frozen; see {TOP}/{FROZEN}README.md'
    return None


class Member:
    def __init__(self, root: str, order: list[str]) -> None:
        top = Path(root, TOP)
        self.rank = {folder: i for i, folder in enumerate(order)}
        self.code = {path.relative_to(top): code_of(path) for path in sorted(top.glob('*/**/*.[ch]'))}
        self.home = {name: path.parts[0] for path, code in self.code.items() for name in DEFINITION.findall(code)}
        self.exported = set(re.findall(r'\w+', self.code.get(Path('raft/raft.h'), '')))
        self.parts = {name: (path.stem, re.findall(r'\w+', users)) for path in top.glob('parts/*.h')
                      for users, name in PART.findall(path.read_text('utf-8'))}

    def check_order(self, folder: str, used: str) -> str | None:
        if self.rank.get(used, -1) > self.rank[folder]:
            return f'belongs to {used}/, which comes after {folder}/; see core/wake.h'
        return None

    def check_header(self, folder: str, header: str) -> str | None:
        if header == 'group/group_int.h':
            return 'is for tests; include the headers that you use'
        if folder != 'raft' and header.startswith(('consensus/', 'group/raft/')) and header != 'group/raft/raft.h':
            return BEHIND_THE_INTERFACE
        return self.check_order(folder, header.split('/')[1]) if header.startswith('group/') else None

    def check_name(self, folder: str, name: str) -> str | None:
        home = 'raft' if name.startswith('mk_consensus_') else self.home.get(name, '')
        if home == 'raft' and folder != 'raft' and name not in self.exported:
            return BEHIND_THE_INTERFACE
        return self.check_order(folder, home)

    def check_part(self, folder: str, part: str) -> str | None:
        owner, users = self.parts.get(part, (folder, []))
        if owner == 'raft' and folder != 'raft':
            return BEHIND_THE_INTERFACE
        if folder == owner or folder in users or 'all' in users:
            return None
        return f'is private to {owner}/; call that folder, or add {folder} to its comment in parts/{owner}.h'

    def offences(self) -> Iterator[str]:
        checks = {'header': self.check_header, 'name': self.check_name, 'part': self.check_part}
        for path, code in self.code.items():
            if (folder := path.parts[0]) not in self.rank:
                yield f'{TOP}/{path}:1: its folder is not in the line `member =` of layers.txt'
                continue
            for use in USE.finditer(code):
                kind = use.lastgroup or ''
                if rule := check_frozen(path.as_posix(), use['header'] or '') or checks[kind](folder, use[kind]):
                    line = code.count('\n', 0, use.start()) + 1
                    yield f'{TOP}/{path}:{line}: {use[kind]} {rule}'
