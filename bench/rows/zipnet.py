"""zipnet and unseal against the cryptography that they cannot do without."""
from harness import Bench


def rows_zipnet(b: Bench) -> None:
    for part, name, needed in (
            ('round', 'a zipnet round of 256 clients against AES-CTR and XOR, ms of CPU', '<= 1.5'),
            ('opening', 'opening 60 ciphertexts, 5 of 7, against its multiplications, ms of CPU', '<= 1.3')):
        runs = [b.run('lattice_front_bench', part) for _ in range(b.rounds)]
        b.row(name, [(r['ms'], r['floor_ms']) for r in runs], needed)
