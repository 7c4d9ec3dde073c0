"""Under a trust fingerprint, no key is used that it does not cover."""
import contextlib
import json
import re
import tempfile
import unittest
from pathlib import Path

from committee import free_port
import program

import coalition
from coalition import MosaikError, chronicle, signer, tickets, zipnet

ORGANISMS = Path(__file__).resolve().parents[2] / 'organisms'
HEAD = 'schema_version = 1\ninstance_name = "far"\n'


def peer():
    return coalition.peer_of(coalition.new_key())


def committee(n=3):
    return f'committee = {[f"{peer()}@127.0.0.1:{free_port()}" for _ in range(n)]}\n'


def module(name, acl=''):
    return f'[{name}]\n{"name" if name == "ticket_issuer" else "instance"} = "default"\nacl = [{acl}]\n{committee()}'


def member(role):
    stable_id = re.search(r'stable_id\W+(\w{64})', program.run('organism', f'{role}.toml')[1])[1]
    return f'[[organism]]\nrole = "{role}"\nconfig = "{role}.toml"\nstable_id = "{stable_id}"\n'


class Pins(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        self.agent = self.enterContext(coalition.Agent())

    def pin(self, text):
        Path('far.toml').write_text(HEAD + text)
        status, out, err = program.run('trust', 'export', 'far.toml')
        self.assertEqual(status, 0, err)
        return out.strip()

    def refused(self):
        return self.assertRaisesRegex(MosaikError, 'does not cover')

    def test_a_signer_has_the_pinned_committee(self):
        true, config = committee(), (ORGANISMS / 'signer/example.toml').read_text() + f'key = "{peer()}"\n'
        Path('signer.toml').write_text(true + config)
        pin = self.pin(member('signer') + true)
        signer.Signer(self.agent, 'far.toml', expect=pin).close()
        Path('signer.toml').write_text(committee() + config)
        with self.refused():
            signer.Signer(self.agent, 'far.toml', expect=pin)

    def test_an_issuer_is_not_believed(self):
        covered = module('chronicle')
        pin = self.pin(covered + module('ticket_issuer'))
        self.agent.bind_file('far.toml', 'chronicle', expect=pin)
        self.assertEqual(self.pin(covered + module('ticket_issuer')), pin)
        self.agent.bind_file('far.toml', 'chronicle')  # it fails if the agent knows another roster of that issuer

    def test_gateways_and_commands_believe_no_issuer(self):
        def clause():
            return f'{{ require = "issuer", root = "{"ab" * 32}", {committee().strip()} }}'
        pin = self.pin(module('chronicle', clause()) + module('ticket_issuer', clause()))
        self.assertIn('two rosters', program.run('mcp', 'far.toml')[2])
        self.assertEqual(program.run('mcp', 'far.toml', '--expect', pin)[0], 0)
        self.assertIn('two rosters', program.run('get', 'far.toml', '--map', 'none')[2])
        self.assertNotIn('two rosters', program.run('get', 'far.toml', '--map', 'none', '--expect', pin)[2])

    def test_the_handshakes_pin_covers_the_issuers(self):
        def published(text):
            trust = self.pin(text)
            return json.loads(program.run('handshake', 'far.toml', '-o', 'site', '--json')[1])['pin'], trust

        def clause(keys):
            return f'{{ require = "issuer", root = "{"ab" * 32}", {keys.strip()} }}'

        chronicle, own, foreign = committee(), committee(), committee()
        text = (f'[chronicle]\ninstance = "default"\nacl = [{clause(foreign)}]\n{chronicle}'
                f'[ticket_issuer]\nname = "default"\nacl = []\n{own}')
        pin, trust = published(text)
        with self.refused():
            tickets.request(self.agent, 'site', 'chronicle', expect=trust)
        self.agent.bind_file('site', 'chronicle', expect=pin)
        for keys in own, foreign:
            self.assertEqual(self.pin(text.replace(keys.strip(), committee().strip())), trust)
            with self.assertRaisesRegex(MosaikError, 'does not have the expected pin'):
                tickets.request(self.agent, 'far.toml', 'chronicle', expect=pin)
            with self.assertRaisesRegex(MosaikError, 'two rosters'):  # so the agent has believed the pinned ones
                self.agent.bind_file('far.toml', 'chronicle')
        pin, _ = published(text.replace('acl = []', f'acl = [{clause(committee())}]'))
        self.assertIn('two rosters', program.run('mcp', 'far.toml', '--expect', pin)[2])
        self.assertIn('two rosters', program.run('get', 'far.toml', '--map', 'none', '--expect', pin)[2])

    def test_commands_fetch_no_config(self):
        pin = self.pin(f'[[organism]]\nrole = "birds"\nstable_id = "{"ab" * 32}"\noperator = "{peer()}"\n{committee()}')
        for component in [], ['--component', 'birds']:
            status, _, err = program.run('get', 'far.toml', *component, '--expect', pin)
            self.assertEqual(status, 2, err)
            self.assertIn('does not cover birds', err)

    def test_a_record_needs_the_pinned_operator(self):
        pin = self.pin(f'operator = "{peer()}"\n{module("chronicle")}operator = "{peer()}"\n')
        with self.refused():
            chronicle.Chronicle(self.agent, 'far.toml', expect=pin, deployment=b'record')

    def test_zipnet_needs_a_pinned_config(self):
        Path('zipnet.toml').write_text((ORGANISMS / 'zipnet/example.toml').read_text())
        pin = self.pin(member('zipnet') + f'operator = "{peer()}"\n')
        with self.refused():
            zipnet.Client('far.toml', expect=pin)
