"""Four members with trust = "majority", against three without it."""
import dataclasses

from harness import Bench, Figures
from servers import WARM_S, Committee

OUTSTANDING = 64
STEPS: dict[str, dict[str, str]] = {'committed': {}, 'certified': {'KV_CERTIFIED': '1'}}


def rates(b: Bench, members: int, clients: int, **env: str) -> Figures:
    """Writes a second on a new committee, by the step that the clients wait for."""
    with Committee(b, 1, members, **env) as committee:
        return {step: committee.client('load', OUTSTANDING, WARM_S / 2, b.seconds, KV_CLIENTS=str(clients), **wait)['rate']
                for step, wait in STEPS.items()}


def rows_trust(b: Bench) -> None:
    short = dataclasses.replace(b, seconds=b.seconds / 3)
    for clients, who, needed in ((1, '1 client', '>= 0.5'), (OUTSTANDING, f'{OUTSTANDING} clients', '')):
        rounds = short.alternate(lambda: rates(short, 4, clients, KV_TRUST='1'), lambda: rates(short, 3, clients))
        for ours, baseline in (('committed', 'committed'), ('certified', 'certified'), ('certified', 'committed')):
            b.compare(f'trust, {who}: {ours} writes/s against {baseline} without', rounds, ours,
                      needed if ours == baseline else '', baseline)
