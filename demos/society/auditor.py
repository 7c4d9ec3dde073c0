"""A stranger who believes nothing that it cannot check offline.

It reads through `coalition mcp`, saves each answer in proofs/, and has `coalition check proof` verify the saved file
against the coalition's. The signers that it names are those of the certificate in that file.
"""
import contextlib
import json
from dataclasses import dataclass
from pathlib import Path

from live_bed import ask
from tap import Unanswered, until
from door_bed import Door


@dataclass
class Proof:
    ref: str
    signers: list  # names
    members: int
    file: Path
    value: dict = None


class Auditor(contextlib.ExitStack):
    def __init__(self, society):
        super().__init__()
        self.society, self.folder = society, society.home / 'proofs'
        self.folder.mkdir()
        self.others = [f'--with={file}' for file in society.agent_files]
        site = society.home / 'site'
        ask('handshake', society.file, '-o', site)
        pin = json.loads((site / 'handshake.json').read_text(encoding='utf-8'))['pin']
        self.door = self.enter_context(Door(site, '--expect', pin, *self.others))

    def call(self, tool, **arguments):
        result = self.door.call(tool, arguments)['result']
        if result.get('isError'):
            raise Unanswered(result['structuredContent']['error'])
        return result

    def items(self, surface, limit=10):
        """The newest ones, which may take several pages."""
        items, page = [], {'more': True, 'next': None}
        while page['more']:
            page = self.call('read', surface=surface, limit=limit, after=page['next'])['structuredContent']
            items += page['items']
        return items

    def item(self, surface, wanted=lambda value: True):
        """Waits for such an item of a stream, and proves the newest."""
        found = until(lambda: [i for i in self.items(surface) if wanted(i['untrusted'])], f'an item of {surface}')[-1]
        return self.check(self.call('verify', ref=found['ref']))

    def entry(self, surface, key=None, wanted=lambda value: True):
        """Waits until a map has such a value under the key, and proves it."""
        def read():
            result = self.call('read', surface=surface, key=key)
            return wanted(result['structuredContent']['items'][0]['untrusted']) and result
        return self.check(until(read, f'an entry of {surface}'))

    def check(self, result):
        item = result['structuredContent']['items'][0]
        file = self.folder / (item['ref'].translate(str.maketrans(':/#~', '----')) + '.json')
        file.write_text(json.dumps(result))
        verdict = ask('check', 'proof', file, '--trust', self.society.file, *self.others)
        return Proof(item['ref'], self.named(verdict['signers']), verdict['members'], file, item['untrusted'])

    def named(self, peers):
        return sorted(self.society.names[peer] for peer in peers)
