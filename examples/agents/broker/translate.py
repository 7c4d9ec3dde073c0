"""Has a broker answer each line of its input: python3 examples/agents/broker/translate.py COALITION HOME

HOME needs `ask` in its mandate and coupons in HOME/coupons; see organisms/broker/README.md.
"""
import asyncio
import sys

from coalition.aio import Agent


async def main() -> None:
    async with Agent(sys.argv[1], home=sys.argv[2]) as me:
        # The event loop must keep running, because the agent hides by taking part in every round.
        while line := await asyncio.to_thread(sys.stdin.readline):
            print((await me.ask(line.strip(), wait=50)).text, flush=True)


asyncio.run(main())
