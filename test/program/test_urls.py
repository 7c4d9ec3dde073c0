#!/usr/bin/env python3
"""A URL that cannot be dialed is refused at the start, by its key and without its credentials.

  test_urls.py PROGRAM
"""
import re
from pathlib import Path

from frame import ROOT, facts, free_port, main, run, write
from oracle_bed import oracle_file, pair
from service_bed import example

BAD = ('127.0.0.1:1/hunter2', 'http://me:hunter2@127.0.0.1:1', 'http://127.0.0.1:99999/hunter2',
       'http://127.0.0.1:1/hunter2 ', 'http://127.0.0.1:1x?key=hunter2')
ADDRESS = '11' * 20


def assert_refused(key, *args):
    status, out, said = run(*args)
    assert status == 2 and re.search(key, said[-1]) and 'hunter2' not in str(said) + out, (args, status, said)


def options(folder):
    """a command's options are judged before its files are read"""
    for url in BAD:
        for words in (('chronicle', 'contract'), ('oracle', 'contract', 'none', 'A/B'), ('lattice', 'deploy', 'none'),
                      ('lattice', 'proposer', 'none'), ('compute', 'rail', '--units', 1), ('ledger', 'deploy', 'none', 'none')):
            assert_refused('--rpc: ', *words, '--account', 'none', '--rpc', url)
        assert_refused('--endpoint: ', 'lattice', 'new', 'x', '-o', folder, '--chain', 1, '--endpoint', url)
        assert_refused('--url: ', 'page', folder, '--url', url)
    assert_refused('--from: ', 'chronicle', 'verify', 'none', '--from', BAD[2])


def sources(folder):
    """so are the URLs of an oracle's sources"""
    for url in BAD:
        assert_refused('prices.toml:7:', 'organism', oracle_file(folder, pair([{'url': url, 'pointer': ''}])))


def settings(folder):
    """and those of each service's settings, when its node starts"""
    listen = f'127.0.0.1:{free_port()}'
    committee = f'committee = ["{facts("key", "new", f"{folder}/key")["peer"]}@{listen}"]\n'
    superchain = Path(ROOT, 'examples/superchain.toml')
    for service, key, text in (
            ('atelier', '`rpc_url`', 'rpc_url = "%s"'), ('atelier', '`relay_url`', 'relay_url = "%s"'),
            ('atelier', '`beacon_url`', 'beacon_url = "%s"'), ('relay', '`beacon_url`', 'beacon_url = "%s"'),
            ('relay', '`endpoints`', 'endpoints = ["http://127.0.0.1:1", "%s"]'),
            ('tally', '`rpc_url`', f'builder = "{ADDRESS}"\nrpc_url = "%s"'), ('searcher', '`rpc_url`', 'rpc_url = "%s"'),
            ('broker-worker', 'MODEL@URL|`model`', 'model = "openai:m@%s"'), ('chronicle', '`rpc_url`', 'rpc_url = "%s"'),
            ('randomness', '`urls`', 'supply = [{ source = 0, urls = ["%s"] }]')):
        if service in ('chronicle', 'randomness'):
            where = f'file = "{superchain}", component = "{service}"'
        else:
            file = Path(example(folder, service))
            file.write_text(committee + file.read_text(encoding='utf-8'), encoding='utf-8')
            where = f'file = "{file}"'
        node = write(folder, 'node.toml', f'key = "key"\ndir = "state"\nlisten = "{listen}"\n'
                                          f'components = [{{ {where}, settings = "settings.toml" }}]\n')
        for url in BAD:
            write(folder, 'settings.toml', text % url)
            assert_refused(key, 'host', 'start', '--unsupervised', node)


main(options, sources, settings)
