"""Deriving ids and verifying quotes, against the cryptography that they need."""
import itertools

from harness import ROOT, Bench


def rows_freeze(b: Bench) -> None:
    f = b.run('freeze_bench', 10000, b.rounds)
    b.row('freezing 10,000 members against their BLAKE3 calls (us)', [(f['ours_us'], f['hashes_us'])], '< 2')


def rows_quotes(b: Bench) -> None:
    """A quote of the fuzzer's corpus, and the collateral that was made with it."""
    corpus = ROOT / 'test' / 'fuzz' / 'corpus'
    for pair in itertools.product(sorted(corpus.glob('quote/*')), sorted(corpus.glob('collateral/*'))):
        try:
            f = b.run('quote_bench', *pair, b.rounds)
        except RuntimeError:
            continue
        for which, signatures in (('first', 4), ('further', 2)):
            b.row(f'quote verification, {which} of a platform, {signatures} ECDSA (us)',
                  [(f[f'{which}_us'], f[f'{which}_floor_us'])], '<= 1.3')
        return
    raise RuntimeError('no quote of the corpus fits its collateral')
