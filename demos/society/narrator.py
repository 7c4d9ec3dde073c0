"""Tells a story's steps on the terminal, and keeps them for the page."""
import json
import shutil
import textwrap
import threading
import time


class Narrator:
    def __init__(self, quiet=False):
        self.quiet, self.lock = quiet, threading.Lock()
        self.steps, self.figures, self.agents = {}, {}, {}
        self.proofs = {}  # files by their names

    def plan(self, steps):
        with self.lock:
            for step in steps:
                self.steps.setdefault(step, {'number': len(self.steps) + 1, 'title': step.__doc__, 'state': 'waiting', 'lines': []})

    def play(self, steps):
        self.plan(steps)
        for step in steps:
            self.step, began = self.steps[step], time.monotonic()
            self.update(self.step, state='running', lines=[])
            if not self.quiet:
                print(f'\n{self.step["number"]:2}. {self.step["title"]}', flush=True)
            try:
                step()
            except Exception:
                self.update(self.step, state='failed')
                raise
            if self.step['state'] == 'running':
                self.update(self.step, state='done', seconds=round(time.monotonic() - began))

    def say(self, text):
        self.add(text=text)
        self.print('    ', text)

    def skip(self, why):
        self.say(why)
        self.update(self.step, state='skipped')

    def proven(self, claim, proof):
        self.proofs[proof.file.name] = proof.file
        self.add(text=claim, ref=proof.ref, signers=proof.signers, members=proof.members, file=proof.file.name)
        self.print('    proven  ', claim)
        self.print('        by  ', f'{", ".join(proof.signers)} ({len(proof.signers)} of {proof.members}): {proof.ref}')

    def show(self, name, value):
        self.update(self.figures, **{name: value})

    def agent(self, name, **facts):
        self.update(self.agents, **{name: {**self.agents.get(name, {}), **facts}})

    def as_json(self):
        with self.lock:
            return json.dumps({'steps': list(self.steps.values()), 'figures': self.figures, 'agents': self.agents})

    def add(self, **line):
        self.update(self.step, lines=[*self.step['lines'], line])

    def update(self, table, **values):
        with self.lock:
            table.update(values)

    def print(self, margin, text):
        if not self.quiet:
            print(textwrap.fill(text, shutil.get_terminal_size((120, 24)).columns, initial_indent=margin,
                                subsequent_indent=' ' * len(margin), break_long_words=False, break_on_hyphens=False), flush=True)
