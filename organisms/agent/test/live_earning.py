#!/usr/bin/env python3
"""`make demo-life`, as far as it waits for no grant to end. long_earning.py has the rest.

  live_earning.py PROGRAM
"""
import asyncio
import contextlib
import re
import sys
from unittest import TestCase

from earning_bed import EXAMPLE, Economy, play
from tap import PATIENCE

from coalition.aio import Agent


async def story(economy):
    async with Agent('coalition.json', home='buyer', timeout=PATIENCE) as buyer:
        reading = asyncio.create_task(economy.read())
        await economy.earn(buyer)
        await economy.renew(buyer)
        assert not reading.done()
    machine, = economy.machines('cheap')

    def purse():
        return sum(map(int, re.findall(r'^coalition_agent_purse.* (\d+)$', (machine / 'home/life.prom').read_text(), re.M)))
    await economy.until(lambda: economy.balance('cheap') and purse() == economy.balance('packer'), 'the purse to equal the account')


def renews(economy):
    """an agent of under 100 lines earns, pays for two trials, and hands over to the better candidate, which earns on"""
    assert len((EXAMPLE / 'packer.py').read_text().splitlines()) < 100
    economy.wait_s = 3 * PATIENCE
    economy.open()
    economy.set_up()
    with contextlib.redirect_stdout(sys.stderr):
        asyncio.run(economy.watch(story(economy)))


def shows_a_failure(economy):
    """a process that fails ends the story at once, with its log"""
    economy.start('broken.log', sys.executable, '-c', 'raise TypeError("the cause")')
    with TestCase().assertRaisesRegex(SystemExit, r'(?s)status 1\. Its broken\.log ends with.*TypeError: the cause'):
        asyncio.run(economy.watch(asyncio.sleep(PATIENCE)))


play(Economy(grant_s=3600), renews, shows_a_failure)
