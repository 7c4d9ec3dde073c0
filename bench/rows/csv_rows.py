"""`call --csv` and `get --csv`: ten times the rows cost at most ten times the CPU time of the clients and members."""
import filecmp
import os
import resource
import subprocess
from pathlib import Path

from harness import Bench
from servers import Up

ORGANISM = 'schema_version = 1\nkind = "organism"\nname = "kv"\nacl = []\ntrust = "all"\n[content]\ntype = "kv"\n'


def cpu_s(up: Up) -> float:
    ticks = sum(int(field) for pid in up.member_pids
                for field in Path(f'/proc/{pid}/stat').read_text(encoding='utf-8').rpartition(')')[2].split()[11:13])
    clients = resource.getrusage(resource.RUSAGE_CHILDREN)
    return ticks / os.sysconf('SC_CLK_TCK') + clients.ru_utime + clients.ru_stime


def round_trip(b: Bench, n: int) -> float:
    file = b.dir / 'kv.toml'
    file.write_text(ORGANISM, encoding='utf-8')
    with Up(b, file, program=b.command('kv_organism')) as up:
        rows, copy = up.dir / 'rows.csv', up.dir / 'copy.csv'
        with open(rows, 'w', encoding='utf-8') as f:
            f.write('key,value\n')
            f.writelines(f'{i:016x},{i:032x}\n' for i in range(n))
        before = cpu_s(up)
        subprocess.run([b.coalition, 'call', up.run, 'put', '--csv', rows], check=True, capture_output=True)
        with open(copy, 'wb') as out:
            subprocess.run([b.coalition, 'get', up.run, '--csv', '--timeout', '600'], check=True, stdout=out)
        if not filecmp.cmp(rows, copy, shallow=False):
            raise RuntimeError('the export differs from what was imported')
        return cpu_s(up) - before


def rows_csv(b: Bench) -> None:
    """It measures once."""
    n = 10_000 if b.quick else 1_000_000
    b.row(f'importing and exporting {n:,} rows, against {n // 10:,} (CPU s)', [(round_trip(b, n), round_trip(b, n // 10))], '<= 10')
