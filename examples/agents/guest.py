"""Takes tasks from the board and counts their words: python3 examples/agents/guest.py COALITION HOME"""
import asyncio
import sys

from coalition.aio import Agent


async def main() -> None:
    async with Agent(sys.argv[1], home=sys.argv[2]) as me:
        while True:
            async with me.task() as task:
                print(await task.done(f'{len(task.text.split())} words'), flush=True)


asyncio.run(main())
