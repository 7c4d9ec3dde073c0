#!/usr/bin/env python3
"""The example of every service, as real processes.

  live_examples.py PROGRAM

Speaks TAP.
"""
import os

import coalition
from frame import PATIENCE, ROOT, facts, main
from service_bed import Running


def case(service):
    def test(folder):
        with Running(folder, os.path.join(ROOT, 'organisms', service, 'example.toml')) as up:
            name = next(iter(up.members.values()))['component']
            with coalition.Agent() as agent:
                agent.bind_file(up.file, name).wait(PATIENCE)
            if os.path.exists(up.organism(name)):
                facts('bind', up.organism(name), '--timeout', int(PATIENCE))
            assert up.drivers(name)
            up.check_replay()
            assert not up.ended, up.ended
    test.__doc__ = f'{service}: up, bind, Python, status and replay know it'
    return test


main(*(case(s['type']) for s in facts('services')['services'] if s['type']))
