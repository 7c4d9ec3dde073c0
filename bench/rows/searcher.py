"""A searcher's decision against the one exact computation that it cannot do without."""
from harness import Bench


def rows_searcher(b: Bench) -> None:
    for tokens, name in (500, '500 tokens'), (1, 'one token'):
        runs = [b.run('searcher_bench', tokens) for _ in range(b.rounds)]
        b.row(f"searcher: deciding over 1,000 pools of {name} against the best pair's arithmetic, us of CPU",
              [(r['decide_us'], r['pair_us']) for r in runs], '<= 3')
