"""A build's compile commands, file by file."""
import json
import os
import re
import shlex
from pathlib import Path

ROOT = Path(os.path.abspath(__file__)).parents[1]


def by_file(build: str) -> list[dict[str, str]]:
    """Each file of a unit (tools/units) gets the command of that unit, and the key `unit`."""
    commands = []
    for entry in json.loads(Path(build, 'compile_commands.json').read_text('utf-8')):
        unit = Path(entry['directory'], entry['file'])
        if not unit.name.startswith('units_'):
            commands.append(entry)
            continue
        for name in re.findall(r'#include "(.*)"', unit.read_text('utf-8')):
            file = str(ROOT / name)
            commands.append({**entry, 'unit': unit.name, 'file': file,
                             'command': entry['command'].removesuffix(entry['file']) + shlex.quote(file)})
    return commands
