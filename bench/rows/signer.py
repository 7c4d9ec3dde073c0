"""Threshold arithmetic against the libraries under it, and a signer's requests against raw commits."""
import subprocess

from harness import ROOT, Bench
from servers import Committee, Up, on_raft

SIGNERS = 3  # of the arithmetic
BATCH = 8  # presignatures
ARITHMETIC = [  # row, our figure, the baseline's and how many of it, the goal
    ('drand round verification against blst, us', 'drand_verify', 'blst_verify', 1, '<= 1.2'),
    ('BLS partial against a signature of blst, us', 'bls_partial', 'blst_sign', 1, '<= 1.05'),
    ('BLS verification against blst, us', 'bls_verify', 'blst_verify', 1, '<= 1.05'),
    ('BLS, combining 5 on G2, against 5 multiplications, us', 'bls_combine', 'blst_multiply', 5, '<= 0.7'),
    *((f'FROST {curve}, t = 3, {what}, against 4 multiplications, us', f'{curve}_{figure}', f'{curve}_multiply',
       SIGNERS + 1, goal)
      for curve in ('ed25519', 'secp256k1')
      for what, figure, goal in (('partial', 'partial', '<= 1.2'), ('combine and verify', 'combine', '<= 1.4'))),
    ('ECDSA partial against a verification, us', 'ecdsa_partial', 'secp256k1_verify', 1, '<= 0.3'),
    ('ECDSA, 8 presignatures of t = 3, against 8 verifications, us', 'ecdsa_batch', 'secp256k1_verify', BATCH, '<= 25'),
]


def rows_threshold(b: Bench) -> None:
    runs = [b.run('threshold_bench') for _ in range(b.rounds)]
    for name, ours, baseline, times, goal in ARITHMETIC:
        b.row(name, [(run[ours], times * run[baseline]) for run in runs], goal)


def rows_signer(b: Bench) -> None:
    us = b.run('threshold_bench')
    # One of the example's two signers: the other's two points, and verifying the signature.
    arithmetic = us['ed25519_decode'] + us['ed25519_multiply'] + us['ed25519_combine'] - us['ed25519_partial']
    with Committee(b) as raw, Up(b, on_raft(b, (ROOT / 'organisms/signer/example.toml').read_text())) as up:
        file = up.run / 'signer.example.toml'
        subprocess.run([b.coalition, 'signer', 'create', file], check=True, capture_output=True)
        single = b.alternate(lambda: b.run('signer_bench', file, 1, b.seconds), lambda: raw.load(1))
        many = [(b.run('signer_bench', file, 64, b.seconds)['rate'], one['rate']) for one, _ in single]
    b.row('request to verified signature against 2 commits and arithmetic, us',
          [(ours['p50_us'], 2 * commit['p50_us'] + arithmetic) for ours, commit in single], '<= 1.5')
    b.row('signatures a second, 64 at once against one by one', many, '>= 8')
