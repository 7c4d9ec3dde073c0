"""Makes the results of two programs comparable, and finds where the newer one breaks with the older."""
import re
from collections import Counter
from typing import Any, NamedTuple

# Only the types of these count.
PROSE = {'what', 'next', 'note', 'for', 'description', 'warning', 'why', 'reason'}
TIMES = re.compile(r'(.*_)?(ms|s|at|created|updated)')
COUNTERS = {'fence', 'pid', 'term', 'seq'}
MINUTES_APART = 3  # the two programs do not run a step at the same instant
CATALOGS = 'surface', 'tool'  # rows with such a key list what a program offers, so more may be added

IDS = {'task': re.compile(r'\bt-[0-9a-f]{8,}\b'), 'artifact': re.compile(r'\bblake3:[0-9a-f]{64}\b')}
REF = re.compile(r'\b([\w.]+:[\w/]+)#(\d+)~[0-9a-f]+')
HEX = re.compile(r'\b[0-9a-f]{40,}\b')
ADDRESS = re.compile(r'127\.0\.0\.1:\d+')
BEFORE_WORKER = re.compile(r'^[0-9a-f]{8}(?=/)')  # an agent's short id, as in 1a2b3c4d/w2
CIPHERTEXT = re.compile(r'(\[Encrypted private message, .*\]\n)([\w-]+)')  # its keys are random


class Names:
    """One program's ids, named in the order in which it first showed them."""

    def __init__(self, root):
        self.names, self.ids, self.counts = {}, {}, Counter()
        self.root = str(root)

    def add(self, value, name):
        self.names[value] = f'<{name}>'
        self.ids[f'<{name}>'] = value

    def number(self, kind, value):
        if value not in self.names:
            self.counts[kind] += 1
            self.add(value, f'{kind} {self.counts[kind]}')
        return self.names[value]

    def resolve(self, value):
        """The opposite of normalize(), for a step's arguments."""
        if isinstance(value, dict):
            return {key: self.resolve(inner) for key, inner in value.items()}
        if isinstance(value, list | tuple):
            return [self.resolve(inner) for inner in value]
        return self.ids.get(value, value) if isinstance(value, str) else value

    def normalize_text(self, text, hide_hashes):
        if text in self.names:
            return self.names[text]
        text = BEFORE_WORKER.sub(lambda found: self.names.get(found[0], found[0]), text)
        text = CIPHERTEXT.sub(lambda found: f'{found[1]}<{len(found[2])} characters>', text)
        for kind, pattern in IDS.items():
            text = pattern.sub(lambda found, kind=kind: self.number(kind, found[0]), text)
        text = ADDRESS.sub('<address>', REF.sub(r'<ref of \1>', text.replace(self.root, '.')))
        return HEX.sub(lambda found: self.names.get(found[0], '<id>'), text) if hide_hashes else text

    def normalize(self, value, hide_hashes=True, is_data=False):
        """`is_data`: it is a user's, such as what stands under `untrusted`, so no key is special."""
        if isinstance(value, str):
            return self.normalize_text(value, hide_hashes)
        if isinstance(value, list):
            return [self.normalize(inner, hide_hashes, is_data) for inner in value]
        if not isinstance(value, dict):
            return value
        normal = {}
        for key, inner in value.items():
            varies = TIMES.fullmatch(key) or key in COUNTERS or key in PROSE and not is_data
            if varies and isinstance(inner, str | int | float):
                normal[key] = f'<{type(inner).__name__}>'
            elif key == 'untrusted' and 'code' in value and isinstance(inner, str):
                normal[key] = inner.partition(': ')[0]  # a committee's refusal is the name of its rule, and then a message
            elif key == 'lease' and isinstance(inner, int):
                normal[key] = self.names.get(str(inner), inner)
            elif key == 'news' and isinstance(inner, int):
                continue  # a hint that the gateway counts in the background
            else:
                normal[self.normalize_text(key, hide_hashes)] = self.normalize(inner, hide_hashes, is_data or key == 'untrusted')
        return normal


class Difference(NamedTuple):
    path: str  # such as 'effects.holds.src/**' or 'answer.items'
    old: Any
    new: Any


ABSENT = '<absent>'
UNKNOWN = '<null>'  # a measurement that is missing at this moment, and so has no type


class Table(dict):
    """Entries by name, such as the tasks that exist. Unlike a key of an answer, a new entry is a difference."""


def catalog(rows):
    """The rows by their names, if they are a catalog."""
    for key in CATALOGS:
        if rows and all(isinstance(row, dict) and key in row and 'news' not in row for row in rows):
            return {row[key]: row for row in rows}
    return None


def differences(old, new, path=''):
    """What `new` has lost or changed. It may have more keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new} if isinstance(old, Table) else old:
            yield from differences(old.get(key, ABSENT), new.get(key, ABSENT), f'{path}.{key}'.lstrip('.'))
    elif isinstance(old, list) and isinstance(new, list) and catalog(old) and catalog(new):
        yield from differences(catalog(old), catalog(new), path)
    elif isinstance(old, list) and isinstance(new, list) and path.endswith('.can'):
        if not set(old) <= set(new):
            yield Difference(path, old, new)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f'{path}.{i}')
    elif path.endswith('minutes_left') and isinstance(old, int) and isinstance(new, int):
        if abs(old - new) > MINUTES_APART:
            yield Difference(path, old, new)
    elif UNKNOWN in (old, new) and ABSENT not in (old, new):
        return
    elif old != new or type(old) is not type(new):
        yield Difference(path, old, new)
