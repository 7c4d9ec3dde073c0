"""A society in two network namespaces, for tests that change the path between an agent and its host."""
import os

from door_bed import Door
from program import PROGRAM
from tap import PATIENCE
from wan import Wan


class TwoHosts:
    """Ann is on the society's host, and Bob is on another."""

    def __init__(self, stack):
        self.wan = wan = stack.enter_context(Wan(os.environ['MK_WIRE'], 'ann bob', rtt_ms=0))
        self.does('ann', 'society', 'new', 'team', '--at', wan.ip['ann'])
        wan.start('ann', PROGRAM, 'host', 'start', '--unsupervised', 'team')
        self.does('ann', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'ann', '--timeout', PATIENCE)
        self.does('ann', 'society', 'invite', 'team', '--name', 'bob')
        self.does('bob', 'agent', 'join', '--no-offline', '--no-keep-tasks', 'bob.invite', '--yes', '--timeout', PATIENCE)

    def does(self, host, *words):
        ran = self.wan.run(host, PROGRAM, *words)
        assert ran.status == 0, ran

    def door(self, name):
        return Door(None, '--home', str(self.wan.dir / name), under=self.wan.command(name))
