#!/usr/bin/env python3
"""An agent moves into a measured guest of a bridge. QEMU emulates that guest; no TDX machine is used.

  interop_move.py PROGRAM
"""
import json
import shutil
from pathlib import Path

import guest_bed
from bridge_bed import Site, isolate, trust_emulator
from cloud.machine import GATEWAY
from life_bed import events
from live_bed import PROGRAM, ask, checked
from move_bed import EXAMPLE, Bed, main
from service_bed import Running
from tap import until

from image import pack

RUN = 'python3 /app/nomad.py coalition.json home /app/emulator/attest.toml'


def open_market(bed):
    """`up` listens on loopback, so the judge runs where a guest can reach it, and relays for the successor."""
    ask('emulator', 'emulator')
    hub = bed.host(GATEWAY)
    bed.run_hub('weather.toml')
    site = bed.enter_context(Site('.', PROGRAM))
    hosts = site.qemu(f'{PROGRAM} image boot --emulator {site.folder}/emulator')
    up = bed.enter_context(Running(site.folder, *site.bridge(hosts, boot=f'{bed.patience:.0f}s')))
    up.wait_for_clocks()
    trust_emulator(PROGRAM, up, site.folder / 'emulator')
    file = Path(up.dir, 'agents.toml')
    file.write_text(Path(up.file).read_text().replace('peers = [', f'peers = ["{hub}", ', 1))
    checked('handshake', file, '-o', 'handshake')
    shutil.copy('handshake/handshake.json', 'coalition.json')
    return site


def make_agent(bed, site):
    renter = ask('key', 'new', 'renter.key')['peer']
    pack(Path('image.tar'), {'app/nomad.py': EXAMPLE / 'nomad.py', 'app/emulator': Path('emulator')}, [renter])
    image = site.add('image.tar')
    pins = json.loads(checked('image', 'measure', site.guest, '--workload', 'image.tar', '--json'))
    bed.make_agent('nomad', image, career=99, grant='2h', move='', window='5s')
    shutil.copy(site.workload(image, 1000, 1024, **{key: pins[key] for key in ('mr_td', 'rtmr1', 'rtmr2')}), 'nomad/workload.toml')
    shutil.move('renter.key', 'nomad')
    Path('nomad/with').mkdir()
    shutil.copy('weather.toml', 'nomad/with')
    Path('nomad/move.toml').write_text(f'run = "{RUN}"\nboot = "30m"\n')
    bed.options = ['emulator/attest.toml']


def guest(bed):
    """its candidate starts in a guest with the pinned registers; the old agent is killed, and the successor forecasts"""
    bed.patience = 2 * guest_bed.BOOT_PATIENCE
    make_agent(bed, open_market(bed))
    until(lambda: 'guests with the initrd' in checked('compute', 'list', 'coalition.json', 'providers'), 'a verified card', bed.patience)
    bed.kill_after(lambda: 'started_ms' in bed.plan() or events(bed.home, 'stayed'))
    bed.kill_after(lambda: 'bequeathed' in bed.plan() or events(bed.home, 'stayed'))
    assert not events(bed.home, 'stayed')
    question = bed.ask()
    bed.find('nomad/move/agent.toml', 'nomad.2:forecasts', lambda forecast: forecast['question'] == question)


main(Bed(), [guest], lambda: isolate(PROGRAM) or guest_bed.missing())
