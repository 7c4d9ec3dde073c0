#!/usr/bin/env python3
"""All five modules and the issuer as real processes, under kill -9 and a partition.

  live_modules.py PROGRAM
"""
from frame import PROGRAM
from modules_bed import HOSTS, all_killed, founded, intact, one_killed, partitioned, play_on_hosts

play_on_hosts((founded, one_killed, all_killed, partitioned, intact), [PROGRAM] * len(HOSTS))
