"""Which tests belong to a subject of layers.txt."""
import os
from fnmatch import fnmatchcase
from typing import Any

from .layers import Layers
from .results import Test

Target = dict[str, Any]  # as meson describes it


def source_of(test: Test, programs: dict[str, Target]) -> str:
    """The first source file of the test's program, or else the last script on its command line."""
    if test['cmd'][0] in programs:
        return next((path for part in programs[test['cmd'][0]]['target_sources'] for path in part.get('sources', ())), '')
    return next((word for word in reversed(test['cmd']) if word.endswith('.py')), '')


def subjects_of(layers: Layers, name: str, source: str) -> set[str]:
    """source is relative to the root."""
    first = next(iter(layers.subjects))
    named = {subject for subject, patterns in layers.subjects.items() if any(fnmatchcase(name, p) for p in patterns)}
    return named | ({layers.subject_of(source) or first} - {first}) or {first}


def by_subject(layers: Layers, root: str, tests: list[Test], targets: list[Target]) -> dict[str, set[str]]:
    """The names of each subject's tests."""
    programs = {target['filename'][0]: target for target in targets if target['type'] == 'executable'}
    found: dict[str, set[str]] = {subject: set() for subject in layers.subjects}
    for test in tests:
        source = os.path.relpath(os.path.realpath(source_of(test, programs) or root), os.path.realpath(root))
        for subject in subjects_of(layers, test['name'], source):
            found[subject].add(test['name'])
    return found
