#!/usr/bin/env python3
"""live_seeds.py with 200 seeds.

  long_seeds.py PROGRAM
"""
import sys

from chain_seeds import play_seeds
from live_seeds import SCENARIOS

sys.exit(play_seeds(SCENARIOS, 200))
