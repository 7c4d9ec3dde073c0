#!/usr/bin/env python3
"""Every sender of transactions behind a faulty node, one seed each. harness/chain_seeds.py lists the settings.

Each file seeds_*.py here has a list SCENARIOS.

  live_seeds.py PROGRAM
"""
import importlib
import sys
from pathlib import Path

from chain_seeds import play_seeds

SCENARIOS = [scenario for file in sorted(Path(__file__).parent.glob('seeds_*.py'))
             for scenario in importlib.import_module(file.stem).SCENARIOS]

if __name__ == '__main__':
    sys.exit(play_seeds(SCENARIOS, len(SCENARIOS)))
