"""Organisms with descriptions, for tests whose arguments are PROGRAM ZOO."""
import json
import os
import sys
from pathlib import Path
from typing import Any

from program import run

ZOO = os.path.abspath(sys.argv[2])
# Each would end or begin something in a page, a shell, CommonMark or generated code.
MARKUP = ['</p><script>alert(1)</script><img src=x onerror=alert(1)> &amp; &#42;',
          '\'; touch hacked # $(touch hacked) `touch hacked` %s%n',
          '![a](https://a.example/) [b](javascript:alert(1)) <https://a.example> www.a.example **b** _c_ a_b_ c',
          '*/ export const hacked: number = "x"; /* @deprecated \\u000a """ \'\'\' {{.}} ${x} \\',
          'https://a.example/', '# heading', '1. item', '12) item', '- item', '---', '> quote', '```', '+build ignore']
# These cannot be shown as they are.
CONTROLS = ['one\nfunc init() { panic(1) }\r\n//go:generate touch hacked', '\x1b]0;title\x07\x1b[2J\x9b\u202e\ufeff\u2028\u2029\x85',
            'é' * 3000]


def does(*words: object) -> str:
    ran = run(*words)
    assert ran.status == 0, (words, ran)
    return ran.out


def load(path: str) -> Any:
    return json.loads(Path(path).read_text())


def organism_file(name: str, operator: bool = True) -> str:
    """With an operator, its calls can be listed although nothing runs."""
    head = f'schema_version = 1\nkind = "organism"\nname = "{name}"\nacl = []\n' + operator * f'operator = "58{"66" * 31}"\n'
    Path(f'{name}.toml').write_text(f'{head}[content]\ntype = "{name}"\n')
    return f'{name}.toml'


def collections_file() -> str:
    """An organism with the kinds of surface that the zoo lacks, each named after its kind."""
    surfaces = ''.join(f'[[surface]]\nkind = "{kind}"\nname = "{kind}"\nlayout = "{"str>" * (kind == "queue")}u64"\n'
                       for kind in ('vec', 'set', 'cell', 'once', 'queue'))
    Path('shelf.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "shelf"\n{surfaces}')
    return 'shelf.toml'


def publish_hostile() -> None:
    """Writes the folder `hostile` from a stranger's handshake, whose call SayN has the N-th text."""
    does('handshake', organism_file('zoo'), '--program', ZOO, '-o', 'honest')
    handshake = load('honest/handshake.json')
    head, mark, line = handshake['files'][0]['text'].rpartition('# neutral-form: ')
    form = json.loads(line)
    form['about'] = form['surfaces'][0]['about'] = ' '.join(MARKUP + CONTROLS)
    form['calls'] += [{'kind': 'command', 'name': f'Say{i}', 'tag': 1, 'about': text}
                      for i, text in enumerate([*MARKUP, *CONTROLS, 7, None])]
    handshake['files'][0]['text'] = f'{head}{mark}{json.dumps(form)}\n'
    Path('stranger.json').write_text(json.dumps(handshake))
    does('handshake', 'stranger.json', '-o', 'hostile')
