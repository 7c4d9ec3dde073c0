"""A member loses its disk and is sent a large map, against a plain copy of the same bytes."""
import dataclasses
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from harness import Bench, Figures, figures
from servers import BASE_PORT, MEMBERS, Committee, wait_for

MIB = 1 << 20
VALUE_BYTES = 4096


def fill(committee: Committee, keys: int) -> None:
    """Writes the keys, and goes on until each member's snapshot covers them."""
    def covered() -> bool | None:
        committee.client('fill', 64, 2000, VALUE_BYTES)
        return all(committee.status(i).get('snapshot', 0) >= keys for i in range(MEMBERS)) or None

    committee.client('fill', 256, keys + 256, VALUE_BYTES)
    wait_for('snapshots of the whole map', covered, 300)


def reinstall(committee: Committee, i: int) -> float:
    """Seconds from the restart of member i without its disk until it has caught up."""
    def caught_up() -> bool | None:
        own = committee.status(i)  # a question costs a process, so the others are asked only at the end
        return own.get('state') == 'following' and all(
            own['applied'] >= committee.status(k).get('commit', 0) - 1000 for k in range(MEMBERS)) or None

    committee.processes[i].kill()
    committee.processes[i].wait()
    (committee.dir / f'n{i}').rename(committee.dir / 'lost')  # removing it now would occupy the disk
    committee.start_member(i)
    committee.processes[i] = committee.processes.pop()
    began = time.monotonic()
    wait_for('the wiped member', caught_up, 300)
    return time.monotonic() - began


def remove_lost(committee: Committee) -> None:
    shutil.rmtree(committee.dir / 'lost')
    os.sync()


@contextmanager
def writer(b: Bench, lead_seconds: float) -> Iterator[Figures]:
    """500 writes a second; the figures are filled in when the block ends."""
    found: Figures = {}
    p = subprocess.Popen(b.command('kv_load', 'pace', MEMBERS, BASE_PORT, 500, 128), stdout=subprocess.PIPE, text=True)
    try:
        time.sleep(lead_seconds)
        yield found
    finally:
        p.terminate()
        found.update(figures(p.communicate()[0]))


def rows_install(b: Bench) -> None:
    def snapshot() -> Path:
        return max((committee.dir / f'n{leader}' / 'snap').rglob('*.snap'), key=os.path.getsize)

    def copy() -> Figures:
        rate = b.run('copy', snapshot(), b.dir / 'copied')['bytes_per_s'] / MIB
        (b.dir / 'copied').unlink()
        return {'rate': rate}

    def install() -> Figures:
        mib, victim = os.path.getsize(snapshot()) / MIB, (leader + 1) % MEMBERS
        alone = mib / reinstall(committee, victim)
        remove_lost(committee)
        with writer(b, 0.5) as disturbed:
            beside = mib / reinstall(committee, victim)
        remove_lost(committee)
        return {'alone': alone, 'beside': beside, 'disturbed': disturbed['p99_us']}

    with Committee(b) as committee:
        fill(committee, b.install_mib * MIB // VALUE_BYTES)
        leader = committee.leader()
        os.sync()
        with writer(b, 15) as calm:  # before remove_lost(), which stalls the disk
            pass
        rounds = dataclasses.replace(b, rounds=min(b.rounds, 3)).alternate(install, copy)
    for words, figure, needed in (('no writer', 'alone', '>= 0.5'), ('a writer at 500/s', 'beside', '>= 0.2')):
        b.compare(f'install of {b.install_mib} MiB, {words}: MiB/s against a copy', rounds, figure, needed, 'rate')
    b.row('p99 of a writer at 500/s during it, and without (us)',
          [(ours['disturbed'], calm['p99_us']) for ours, _ in rounds], '<= 3')


def rows_install_aftermath(b: Bench) -> None:
    """A member that was away installs a snapshot, and then deletes its old one."""
    def nearly_fetched() -> bool | None:
        with suppress(FileNotFoundError):  # it has just been renamed
            sizes = [file.stat().st_size for file in folder.glob('*/*') if file not in old]
            return max(sizes, default=0) > 0.97 * max(old.values()) or None
        return True

    def latency() -> Figures:
        with writer(b, 6) as found:
            return found

    def is_out_of_reach() -> bool | None:
        committee.client('fill', 64, 2000, VALUE_BYTES)
        return all(committee.status(i)['snapshot'] > left_at + 20000 for i in range(MEMBERS) if i != away) or None

    rounds = []
    with Committee(b) as committee:
        fill(committee, b.install_mib * MIB // VALUE_BYTES)
        for _ in range(min(b.rounds, 3)):
            away = (committee.leader() + 1) % MEMBERS
            folder, left_at = committee.dir / f'n{away}' / 'snap', committee.status(away)['commit']
            committee.processes[away].kill()
            committee.processes[away].wait()
            old = {file: file.stat().st_size for file in folder.glob('*/*')}
            wait_for('snapshots beyond its log', is_out_of_reach, 300)
            committee.start_member(away)
            committee.processes[away] = committee.processes.pop()
            wait_for('the end of the transfer', nearly_fetched, 300)
            rounds.append((latency(), latency()))
    b.compare('p99 of a writer at 500/s for 6 s after an install, and for the next 6 (us)', rounds, 'p99_us', '<= 3')
