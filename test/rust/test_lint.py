#!/usr/bin/env python3
"""What the crate must pass besides its tests. Speaks TAP."""
import os
import re
import sys

import tap
from cargo_bed import CRATE, ROOT, must


def layout() -> None:
    """rustfmt changes nothing, also in the gateway"""
    must('cargo', 'fmt', '--check')
    must('cargo', 'fmt', '--check', '-p', 'coalition-gateway', '-p', 'mosaik-peer', cwd=ROOT / 'rust/mosaik')


def clippy() -> None:
    """clippy finds nothing, and every unsafe block gives its reason"""
    must('cargo', 'clippy', '--locked', '--all-targets', '--', '--deny=warnings')


def documentation() -> None:
    """rustdoc finds no broken link"""
    must('cargo', 'doc', '--locked', '--no-deps', env={**os.environ, 'RUSTDOCFLAGS': '--deny=warnings'})


def declarations() -> None:
    """each function that the crate declares has the parameters and the result of its header"""
    scalars = {'bool': 'bool', 'int': 'c_int', 'uint8_t': 'u8', 'uint32_t': 'u32', 'uint64_t': 'u64',
               'uint16_t': 'u16', 'unsigned': 'c_uint', 'size_t': 'usize', 'void': ''}

    def of_c(declarator: str) -> str:
        return 'pointer' if re.search(r'[*\[]', declarator) else scalars[declarator.split()[0]]

    def of_rust(declarator: str) -> str:
        name = declarator.split(':')[-1].strip()
        return 'pointer' if name.startswith('*') or name in ('Text', 'Err', 'Arg', 'Done', 'Event', 'OnRule', 'OnDriver') else name

    rust = ''.join(path.read_text() for path in CRATE.glob('src/**/sys.rs'))
    c = ''.join(path.read_text() for path in ROOT.glob('bindings/ffi/*.h'))
    header = {name: [of_c(result), *(of_c(p) for p in parameters.split(',') if p != 'void')]
              for result, name, parameters in re.findall(r'^(?:MKF )?(\w[\w *]*?)(mkf_\w+)\(([^();]*)\);', c, re.M)
              if f'fn {name}(' in rust}
    declared = re.findall(r'fn (mkf_\w+)\(([^)]*)\)(?: -> ([^;]*))?;', rust)
    assert declared
    for name, parameters, result in declared:
        ours = [of_rust(result), *(of_rust(p) for p in parameters.split(',') if p.strip())]
        assert ours == header[name], (name, ours, header[name])


def answer_size() -> None:
    """a driver has room for the library's longest answer"""
    ours, = re.findall(r'ANSWER_MAX: usize = (.*);', (CRATE / 'src/organism/sys.rs').read_text())
    theirs, = re.findall(r'define MK_ANSWER_MAX \((.*?)\)', (ROOT / 'include/mosaik/machine.h').read_text())
    assert ours == theirs.replace('u', ''), (ours, theirs)


def lock_file() -> None:
    """every dependency is from crates.io"""
    sources = set(re.findall(r'^source = "(.*)"', (CRATE / 'Cargo.lock').read_text(), re.M))
    assert len(sources) == 1 and sources.pop().endswith('/crates.io-index'), sources


if __name__ == '__main__':
    sys.exit(1 if tap.play([layout, clippy, documentation, declarations, answer_size, lock_file]) else 0)
