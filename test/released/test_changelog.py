#!/usr/bin/env python3
"""The changelog lists every difference that the differential test allows. Speaks TAP."""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).absolute().parents[2]
sys.path.insert(0, str(ROOT / 'harness'))

from differential.corrected import CORRECTIONS  # noqa: E402
from tap import play  # noqa: E402


def listed():
    """each correction is listed under the release that made it"""
    _, *parts = re.split(r'^## (.+)$', (ROOT / 'CHANGELOG.md').read_text(), flags=re.MULTILINE)
    titles, sections = parts[::2], parts[1::2]
    missing = []
    for correction in CORRECTIONS:
        before = titles.index('{}.{}.0'.format(*max(correction.releases)))
        assert before > 0, f'"{correction.name}" needs a section above {titles[0]}'
        if correction.changelog not in sections[before - 1]:
            missing.append(f'{titles[before - 1]} lacks "{correction.changelog}" ({correction.name})')
    assert not missing, '\n'.join(missing)


sys.exit(1 if play([listed]) else 0)
