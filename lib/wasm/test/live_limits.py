"""A sender learns that its command ran out of fuel: live_limits.py PROGRAM. Speaks TAP."""
import os
from pathlib import Path

import wasm_bed
from frame import PATIENCE, Missing, facts, main, refused, write
from live_bed import checked
from service_bed import coalition_of

LOOPS = f'(loop (br_if 0 (i32.eq (local.get $kind) (i32.const {wasm_bed.COMMAND}))))'


def out_of_fuel(folder: str, keys: str) -> None:
    if not wasm_bed.ENGINE:
        raise Missing(wasm_bed.MISSING)
    code, key, file = Path(folder, 'loop.wasm'), os.path.join(folder, 'a.key'), Path(folder, 'loop.toml')
    code.write_bytes(wasm_bed.seal(wasm_bed.guest(LOOPS), 'loop', [('m', 'str>u8')], [('Run',)], fuel=10**6))
    facts('key', 'new', key)
    checked('compose', 'organism', 'loop', code, '--key', key, '-o', file)
    with coalition_of(folder, [write(folder, 'loop.toml', keys + file.read_text(encoding='utf-8'))]) as up:
        up.wait_for_clocks()
        words = 'call', up.dir, 'loop', 'run', '--key', key, '--timeout', int(PATIENCE)
        refused(1, 'it ran out of fuel', *words)
        refused(1, 's; the last such command ran out of fuel', *words)


def all_trusted(folder: str) -> None:
    """the refusal of a skipped command, and the pause after it, name the fuel"""
    out_of_fuel(folder, 'trust = "all"\n')


def majority_trust(folder: str) -> None:
    """so they do beside a proven refusal"""
    out_of_fuel(folder, 'trust = "majority"\n')


main(all_trusted, majority_trust)
