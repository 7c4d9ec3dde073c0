#!/usr/bin/env python3
"""The tools of the release workflow. Speaks TAP."""
import json
import os
import subprocess
from pathlib import Path
from unittest.mock import patch

import frame
from dist_bed import ROOT, VERSION, contents, must
from packages import archive

TAG = f'v{VERSION}'
URL = 'https://example.org/owner/name'
VERSIONED = ('meson.build', 'include/mosaik/version.h', 'python/pyproject.toml', 'rust/coalition/Cargo.toml',
             'rust/coalition/Cargo.lock', 'rust/mosaik/Cargo.lock', 'system/kubernetes.yml', 'docs/how-to/kubernetes.md')
FILES = {**{name: (ROOT / name).read_text('utf-8') for name in VERSIONED},
         'CHANGELOG.md': f'# Changelog\n\n## {VERSION}\n\n### New\n[a](docs/a.md#b) [c](#d) [e]({URL})\n\n## 0.0.1\n\nOld\n'}


def check(folder: str, changed: dict[str, str], tag: str = TAG) -> tuple[int, str]:
    for name, text in {**FILES, **changed}.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text, 'utf-8')
    ran = subprocess.run([ROOT / 'tools/check-tag', tag, '--root', folder, '--notes', URL], capture_output=True, text=True)
    return ran.returncode, ran.stdout + ran.stderr


def notes(folder: str) -> None:
    """the tree's versions agree, and the notes are the newest section with absolute links"""
    tree, result = f'{URL}/blob/{TAG}', check(folder, {})
    assert result == (0, f'### New\n[a]({tree}/docs/a.md#b) [c]({tree}/CHANGELOG.md#d) [e]({URL})\n'), result


def refusals(folder: str) -> None:
    """a tag is refused if it is malformed, if one file has another version or none, or if changes are unreleased"""
    assert check(folder, {}, f'{TAG}-rc1')[0] == 2
    cases = [(name, text.replace(VERSION, '9.9.9'), '9.9.9') for name, text in FILES.items()]
    cases += [('meson.build', '', 'no version'), ('CHANGELOG.md', f'## Unreleased\n\n## {VERSION}\n', 'Unreleased')]
    for name, text, found in cases:
        result = check(folder, {name: text})
        assert result == (1, f'{name}: has {found}; set it to {VERSION}\n'), result


def manifests(folder: str) -> None:
    """both npm packages are public, and name the repository whose workflow packed them"""
    out = Path(folder)
    for name in 'client.wasm', 'LICENSE', 'NOTICE':
        (out / name).touch()
    with patch.dict(os.environ, GITHUB_REPOSITORY='owner/name'):
        must(ROOT / 'tools/pack-npm', out, out)
        packages = out / 'coalition-client.tgz', archive.for_npm({}, out, {}, out)
    for package in packages:
        manifest = json.loads(contents(package)['package.json'])
        assert 'private' not in manifest and manifest['version'] == VERSION, manifest
        assert manifest['repository']['url'] == 'git+https://github.com/owner/name.git', manifest


frame.main(notes, refusals, manifests)
