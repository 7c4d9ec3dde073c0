#!/usr/bin/env python3
"""docs/tutorials/organism.md as it is typed, with an installation and no checkout.

  LANGUAGES='c python rust' test_organism.py PROGRAM BUILD SANITIZERS CC...

Besides the blocks of run_page.py, the page has blocks for one `lang`, and blocks marked `wasm`, which need the engine. Speaks TAP.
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


def steps(language, wasm=False):
    """The page's blocks for a language: those marked `wasm`, or the others."""
    def choose(block):
        named = re.search(r' lang=(\w+)', block[2])
        if (named and named[1] != language) or (block[1] != 'text' and (' wasm' in block[2]) != wasm):
            return '-' + '\n' * block[0].count('\n')
        return f'```{block[1]}{block[2].replace(" lang=" + language, "").replace(" wasm", "")}\n{block[3]}```'
    return run_page.blocks(run_page.BLOCK.sub(choose, (ROOT / 'docs/tutorials/organism.md').read_text(encoding='utf-8')))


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


def follow(folder, language, blocks, note_hashes=True):
    page, project = open_page(folder), folder / 'here/pledges'
    try:
        for block in blocks:
            why = page.judge(block)
            assert why is None, f'line {block.line}: {why}\n' + ''.join(text[-2000:] for _, text in page.logs())
            if '--lang rust' in block.script:
                share_cargo_cache(project)
        if note_hashes:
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


def hosted_module(folder, language, native_build=(), build_path=None):
    """Writes the finished organism, and follows the page's last section. Returns the project and what `build` made.

    `build_path` is the PATH in which `coalition build` finds its compiler.
    """
    written = [b for b in steps(language) if b.script.startswith('coalition new organism pledges') or
               (b.script.startswith(('--- ', *native_build)) and b.options['on'] == 'here/pledges')]
    last = steps(language, wasm=True)
    if build_path:
        last[0].script = f'PATH=$MACHINES/.bin:{shlex.quote(build_path)}\n{last[0].script}'
    run_page.PATIENCE = max(run_page.PATIENCE, 180)  # a block compiles the C library, or CPython's machine code
    follow(Path(folder), language, written + last, note_hashes=False)
    project = Path(folder, 'here/pledges')
    module = project / 'pledges.wasm'
    return project, {**build_bed.build('--show', module), 'file': module}


def module_in_c(folder):
    """another owner hosts the finished organism in C as a module, which has the same maps and streams"""
    if 'c' not in LANGUAGES:
        raise frame.Missing('C is not among LANGUAGES')
    build_bed.use_engine()
    build_bed.use_zig()
    project, built = hosted_module(folder, 'c', ['make\n'])
    build_bed.assert_same_as_native(built, [project / 'pledges'], project / 'example.toml')


def module_in_rust(folder):
    """the same in Rust"""
    if 'rust' not in LANGUAGES:
        raise frame.Missing('Rust is not among LANGUAGES')
    sys.path.append(str(ROOT / 'test/rust'))
    import cargo_bed
    build_bed.use_engine()
    project, built = hosted_module(folder, 'rust', ['cargo build\n'], cargo_bed.wasm_environment()['PATH'])
    build_bed.assert_same_as_native(built, [project / 'target/debug/pledges'], project / 'example.toml')


def module_in_python(folder):
    """the same in Python"""
    if 'python' not in LANGUAGES:
        raise frame.Missing('Python is not among LANGUAGES')
    build_bed.use_python()
    project, built = hosted_module(folder, 'python')
    native = 'env', 'PYTHONPATH=' + installation.python_environment()['PYTHONPATH'], sys.executable, project / 'pledges.py'
    build_bed.assert_same_as_native(built, native, project / 'example.toml')


frame.main(*map(tutorial, LANGUAGES), same_hashes, module_in_c, module_in_rust, module_in_python)
