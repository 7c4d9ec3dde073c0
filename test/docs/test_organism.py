#!/usr/bin/env python3
"""docs/tutorials/organism.md as it is typed, with an installation and no checkout.

  LANGUAGES='c python rust' test_organism.py PROGRAM BUILD SANITIZERS CC...

Besides the blocks of run_page.py, the page has `diff` blocks, and blocks for one `lang`. Speaks TAP.
"""
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

import build_bed
import frame
import installation
import run_page
from installation import must, only

ROOT = Path(frame.ROOT)
LANGUAGES = os.environ['LANGUAGES'].split()
HASHES = {}


def steps(language):
    """The page's blocks for a language. A diff becomes a block whose script begins with ---."""
    def choose(block):
        named = re.search(r' lang=(\w+)', block[2])
        if named and named[1] != language:
            return '-' + '\n' * block[0].count('\n')
        return f'```{block[1].replace("diff", "sh")}{block[2].replace(" lang=" + language, "")}\n{block[3]}```'
    return run_page.blocks(run_page.BLOCK.sub(choose, (ROOT / 'docs/tutorials/organism.md').read_text(encoding='utf-8')))


def edit(folder, diff):
    head, hunks = diff.split('\n', 1)
    path = folder / head.removeprefix('--- ')
    for hunk in hunks.split('@@\n'):
        old, new = (''.join(line[1:] for line in hunk.splitlines(True) if line[0] != other) for other in '+-')
        assert path.read_text().count(old) == 1, (path, old)
        path.write_text(path.read_text().replace(old, new))


def open_page(folder):
    page = run_page.Page(str(folder), [only('bin/coalition')])
    frame.write(folder / '.bin', 'python3', f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n', 0o755)
    for name in 'coalition.pc', 'mosaik_ffi.pc':
        (folder / name).write_text(re.sub('(?m)^prefix=.*', 'prefix=' + installation.prefix(), Path(only('**/' + name)).read_text()))
    for name in 'COALITION', 'COALITION_LIB_DIR', 'MOSAIK_LIBRARY', 'PYTHONDONTWRITEBYTECODE', 'SOURCE':
        page.env.pop(name, None)
    for tool in 'cargo', 'rustup':
        page.env.setdefault(f'{tool.upper()}_HOME', str(Path.home() / f'.{tool}'))
    page.env.update(PKG_CONFIG_PATH=str(folder), CC=shlex.join(installation.CC),
                    CPPFLAGS='-Werror', PYTHONPATH=installation.python_environment()['PYTHONPATH'], CARGO_PROFILE_DEV_DEBUG='false')
    return page


def share_cargo_cache(project):
    """The other tests have compiled these versions, and a release on crates.io cannot fail this one."""
    shutil.copy(ROOT / 'rust/coalition/Cargo.lock', project)
    (project / 'target').symlink_to(os.environ['CARGO_TARGET_DIR'])


def follow(folder, language, blocks):
    page, project = open_page(folder), folder / 'here/pledges'
    try:
        for block in blocks:
            if block.script.startswith('--- '):
                edit(folder / block.options['on'], block.script)
                continue
            why = page.judge(block)
            assert why is None, f'line {block.line}: {why}\n' + ''.join(text[-2000:] for _, text in page.logs())
            if '--lang rust' in block.script:
                share_cargo_cache(project)
        checks = [must('coalition', 'check', 'organism', 'example.toml', '--seed', seed, cwd=project, env=page.env) for seed in (1, 2)]
        HASHES[language] = [re.search('state hash ([0-9a-f]{64})', out)[1] for out in checks]
    finally:
        page.stop()


def tutorial(language):
    def test(folder):
        if language == 'rust':
            sys.path.append(str(ROOT / 'test/rust'))
            import cargo_bed
            cargo_bed.require()
            run_page.PATIENCE *= 3  # a block may compile, or wait for another cargo
        follow(Path(folder), language, steps(language))
    test.__doc__ = f'the tutorial works in {language}'
    return test


def same_hashes(folder):
    """the finished organism has the same state hashes as in C"""
    if not set(HASHES) - {'c'}:
        raise frame.Missing('no other language has finished the tutorial')
    if 'c' not in HASHES:
        follow(Path(folder), 'c', [b for b in steps('c') if b.script.startswith(('coalition new', '--- ', 'make\n'))])
    assert len(set(HASHES['c'])) == 2, 'the hash must depend on the commands'
    assert all(hashes == HASHES['c'] for hashes in HASHES.values()), HASHES


def module_in_c(folder):
    """the installed program builds the finished organism in C as a module with the same maps and streams"""
    if 'c' not in LANGUAGES:
        raise frame.Missing('C is not among LANGUAGES')
    build_bed.use_engine()
    build_bed.use_zig()
    follow(Path(folder), 'c', [b for b in steps('c') if b.script.startswith(('coalition new', '--- ', 'make\n'))])
    project = Path(folder, 'here/pledges')
    built = build_bed.build(project, program=only('bin/coalition'))
    build_bed.assert_same_as_native(built, [project / 'pledges'], project / 'example.toml')


def module_in_rust(folder):
    """the same in Rust"""
    if 'rust' not in LANGUAGES:
        raise frame.Missing('Rust is not among LANGUAGES')
    sys.path.append(str(ROOT / 'test/rust'))
    import cargo_bed
    build_bed.use_engine()
    env = cargo_bed.wasm_environment()
    follow(Path(folder), 'rust', [b for b in steps('rust') if b.script.startswith(('coalition new', '--- ', 'cargo build\n'))])
    project = Path(folder, 'here/pledges')
    built = build_bed.build(project, '--trust-source', program=only('bin/coalition'), env=env)
    build_bed.assert_same_as_native(built, [project / 'target/debug/pledges'], project / 'example.toml')


def module_in_python(folder):
    """the same in Python"""
    if 'python' not in LANGUAGES:
        raise frame.Missing('Python is not among LANGUAGES')
    build_bed.use_python()
    follow(Path(folder), 'python', [b for b in steps('python') if b.script.startswith('coalition new organism pledges') or
                                    (b.script.startswith('--- ') and b.options['on'] == 'here/pledges')])
    project = Path(folder, 'here/pledges')
    built = build_bed.build(project, program=only('bin/coalition'))
    native = 'env', 'PYTHONPATH=' + installation.python_environment()['PYTHONPATH'], sys.executable, project / 'pledges.py'
    build_bed.assert_same_as_native(built, native, project / 'example.toml')


frame.main(*map(tutorial, LANGUAGES), same_hashes, module_in_c, module_in_rust, module_in_python)
