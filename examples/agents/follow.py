"""Prints certified prices as they come: python3 examples/agents/follow.py COALITION"""
import asyncio
import sys

from coalition.aio import Agent


async def main() -> None:
    async with Agent(sys.argv[1]) as me:
        async for tick in me.follow('prices:EUR/USD'):
            price = tick.value['price']
            print(tick.ref, price['mantissa'] / 10 ** price['scale'], flush=True)


asyncio.run(main())
