"""Recorded mainnet updates through the light client, against their BLS operations."""
from harness import ROOT, Bench

RECORDING = ROOT.parent / 'shared/vectors/open/light_client/mainnet'


def rows_light_client(b: Bench) -> None:
    if not RECORDING.exists():
        b.no_row('light client updates', 'needs vectors/open/light_client')
        return
    rounds = [b.run('light_client_bench', RECORDING) for _ in range(b.rounds)]
    for kind in 'finality', 'committee':
        b.row(f'light client, {kind} update from JSON against its BLS operations (us)',
              [(f[f'{kind}_us'], f[f'{kind}_bls_us']) for f in rounds], '<= 1.3')
