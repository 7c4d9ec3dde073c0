#!/usr/bin/env python3
"""What users read says "gateway" and "participant", although the source says `door` and `voice`. Speaks TAP.

Help, the list of services and all messages are string literals or help files, so this needs no build.
"""
import ast
import json
import re
import sys
from pathlib import Path

from tap import play

ROOT = Path(__file__).resolve().parents[2]
PRODUCT = ('src', 'lib', 'organisms', 'clients', 'bindings', 'programs', 'python/coalition')
TERM = re.compile(r'(?<![\w/.-])(?:door|voice)s?(?![\w/(-]|\.\w)', re.I)  # not as a part of a name or a path
QUOTED_NAME = re.compile(r'`[^`]*`|\\?"\w+\\?"')
C_TOKEN = re.compile(r'''/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\])'|((?:"(?:\\.|[^"\\\n])*"\s*)+)''', re.S)
FIXED = {
    'per_operator: this operator has %u of %u voices; dismiss one first',  # a state machine's refusals are hashed
}


def sources(*suffixes):
    return [path for folder in PRODUCT for path in sorted((ROOT / folder).rglob('*'))
            if path.suffix in suffixes and not {'test', 'bench'} & set(path.relative_to(ROOT).parts)]


def offends(text):
    """A text without a space is a name, not a message."""
    text = text.replace('\\n', ' ')
    return ' ' in text and text not in FIXED and TERM.search(QUOTED_NAME.sub('', text))


def check(texts):
    """texts: pairs of a file and a text in it."""
    texts = list(texts)
    found = [f'{path.relative_to(ROOT)}: {text}' for path, text in texts if offends(text)]
    assert texts and not found, '\n'.join(found)


def c_literals(source):
    return [''.join(re.findall(r'"((?:\\.|[^"\\])*)"', token[1])) for token in C_TOKEN.finditer(source) if token[1]]


def python_literals(path):
    """A private module's docstrings are for maintainers, who use the source's names."""
    tree = ast.parse(path.read_text())
    private = path.name.startswith('_') and path.name != '__init__.py'
    skipped = {node.value for node in ast.walk(tree) if private and isinstance(node, ast.Expr)}
    return [node.value for node in ast.walk(tree)
            if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in skipped]


def json_strings(value):
    if isinstance(value, dict | list):
        return [text for part in (value.values() if isinstance(value, dict) else value) for text in json_strings(part)]
    return [value] if isinstance(value, str) else []


def planted():
    """the search finds a term in a literal, also across lines, but not in comments, names and paths"""
    source = '''/* "the door" */ f("the do"\n  "or ended", '"', "Two\\nVoices.", "door-act", "see HOME/door.log",
                "the role `voice` or \\"voice\\"", "an invoice is due");'''
    assert [text for text in c_literals(source) if offends(text)] == ['the door ended', 'Two\\nVoices.']


def c_messages():
    """messages, options and descriptions of services in C"""
    check((path, text) for path in sources('.c', '.h') for text in c_literals(path.read_text()))


def python_messages():
    """messages and public docstrings in Python"""
    check((path, text) for path in sources('.py') for text in python_literals(path))


def help_and_pages():
    """help files, web pages and the comments of example files"""
    check((path, line) for path in sources('.txt', '.html', '.toml') for line in path.read_text().splitlines())


def tool_descriptions():
    """the descriptions and errors of the gateway's tools, as door_schema_open() combines them"""
    path = ROOT / 'clients/gateway/tools.json'
    schema = json.loads(path.read_text())
    schema['tools'] |= schema['later_tools']
    schema['errors'] |= schema['later_texts']['errors']
    check((path, text) for text in json_strings(schema))


sys.exit(1 if play((planted, c_messages, python_messages, help_and_pages, tool_descriptions)) else 0)
