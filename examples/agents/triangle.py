"""Three agents, each of which cites the last action of both others, so none can rewrite its past unseen.

    python3 examples/agents/triangle.py COALITION HOME HOME HOME
"""
import asyncio
import contextlib
import sys

from coalition.aio import Agent

ROUNDS = 3


async def main(file: str, *homes: str) -> None:
    async with contextlib.AsyncExitStack() as stack:
        agents = [await stack.enter_async_context(Agent(file, home=home, others=homes, timeout=60)) for home in homes]
        last: dict[Agent, str] = {}
        for number in range(1, ROUNDS + 1):
            for me in agents:
                last[me] = await me.say(f'round {number}', cites=[ref for who, ref in last.items() if who is not me])
        for ref in last.values():
            print(ref, 'cites', *(await agents[0].verify(ref)).cites)


asyncio.run(main(*sys.argv[1:]))
