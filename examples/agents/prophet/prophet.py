"""Forecasts rain by how often it followed a day like today.

    coalition agent new prophet -o HOME --judge example.weather
    python3 examples/agents/prophet/prophet.py COALITION HOME
"""
import sys

from coalition.aio import Item, Policy, live


class Rain(Policy):
    follows = ['weather:days']

    def __init__(self) -> None:
        self.after = {False: [1, 1], True: [1, 1]}  # dry and wet days after a dry and after a wet one
        self.rain = False
        self.source: list[str] = []

    def see(self, item: Item) -> None:
        self.after[self.rain][item.value['rain']] += 1
        self.rain, self.source = item.value['rain'], [item.ref]

    def forecast(self, question: Item) -> tuple[list[float], list[str]]:
        counts = self.after[self.rain]
        percent = [100 * n / sum(counts) for n in counts]
        print(f'{question.ref}: {percent[1]:.0f} % for rain', flush=True)
        return percent, self.source


live(Rain, sys.argv[1], home=sys.argv[2])
