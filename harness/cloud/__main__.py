"""Runs a command beside the three clouds, in a network of its own. DIR gets their logins and backends.toml."""
import argparse
import subprocess
import sys
from pathlib import Path

from .machine import isolate
from .server import Cloud

parser = argparse.ArgumentParser('python3 -m cloud', description=__doc__)
parser.add_argument('--fail', nargs=3, action='append', default=[], metavar=('CALL', 'N', 'FAULT'), help='a fault for the Nth call')
parser.add_argument('--skew', type=int, default=0, help="seconds by which the clouds' clock is ahead")
parser.add_argument('dir', type=Path, metavar='DIR')
parser.add_argument('command', nargs='+', metavar='COMMAND')
options = parser.parse_args()
if why := isolate():
    sys.exit(why)
with Cloud() as cloud:
    cloud.skew = options.skew
    for call, nth, fault in options.fail:
        faults = cloud.faults.setdefault(call, [])
        faults += [None] * (int(nth) - len(faults))
        faults[int(nth) - 1] = fault
    options.dir.mkdir(exist_ok=True)
    (options.dir / 'backends.toml').write_text('\n'.join(cloud.backend(kind, options.dir.resolve()) for kind in cloud.apis))
    sys.exit(subprocess.call(options.command))
