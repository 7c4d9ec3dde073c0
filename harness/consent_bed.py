"""A new key's signed consent, as the rules of examples/bank.py expect it."""
import subprocess

from service_bed import PYTHON, PYTHON_ENV

SCRIPT = """
import dataclasses, sys
from coalition import Agent, crypto, read_key
from coalition.organism import Peer, u32

site, role, key, name, *words = sys.argv[1:]
fields, values = ([('old', Peer)], words) if name == 'KeyChange' else ([('organisation', u32), ('number', u32)], map(int, words))
with Agent() as agent:
    deployment = agent.bind_file(site, role).wait(60).deployment
print(crypto.sign(read_key(key), deployment, dataclasses.make_dataclass(name, fields, frozen=True)(*values)).hex())
"""


def consent(site, role, key, name, *fields):
    """name is KeyChange or Enrolment. Returns the signature in hex."""
    words = [*PYTHON, '-c', SCRIPT, site, role, key, name, *map(str, fields)]
    return subprocess.run(words, env=PYTHON_ENV, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
