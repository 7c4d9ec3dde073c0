"""The Chronicle's appends and proofs."""
import os
from pathlib import Path

from harness import ROOT, Bench
from servers import WARM_S, Committee, Up, on_raft

OUTSTANDING = 256
BATCH = 64
EXAMPLE = ROOT / 'organisms/chronicle/example.toml'


def rows_chronicle_appends(b: Bench) -> None:
    """Each entry is signed once and verified by every member, which raw commits are not."""
    with Committee(b) as raw, Up(b, on_raft(b, EXAMPLE.read_text())) as up:
        load = (up.run / 'local.toml', 'load', OUTSTANDING, WARM_S, b.seconds, 128)
        rounds = b.alternate(lambda: b.run('chronicle_append_bench', *load), lambda: raw.load(OUTSTANDING))
    b.compare('Chronicle appends, certified, against raw commits (1/s)', rounds, 'rate', '')
    cores = min(len(os.sched_getaffinity(0)), 4)  # three members and the author
    ceiling = cores * 1e6 / b.run('chronicle_append_bench', 'signatures')['cpu_us']
    b.row('the same against their Ed25519 operations alone (1/s)', [(ours['rate'], ceiling) for ours, _ in rounds],
          '>= 0.7')


def rows_chronicle_batches(b: Bench) -> None:
    """As many entries are outstanding as raw commits, and each has a seq and a proof of its own."""
    with Committee(b) as raw, Up(b, on_raft(b, EXAMPLE.read_text())) as up:
        load = (up.run / 'local.toml', 'load', OUTSTANDING, WARM_S, b.seconds, 128)
        rounds = b.alternate(lambda: b.run('chronicle_append_bench', *load, CHRONICLE_BATCH=str(BATCH)),
                             lambda: raw.load(OUTSTANDING))
    b.compare(f'Chronicle appends in batches of {BATCH}, certified, against raw commits (1/s)', rounds, 'rate', '>= 0.5')


def rows_chronicle_proofs(b: Bench) -> None:
    f = b.run('chronicle_proof_bench', Path(b.dir, 'tiles'))
    b.row('inclusion proof in 1,000,000 entries against its tiles (us)', [(f['ours_us'], f['tiles_us'])], '<= 1.5')
