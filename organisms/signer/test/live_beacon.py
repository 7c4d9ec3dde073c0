"""The three-of-five beacon as real processes: live_beacon.py PROGRAM. Speaks TAP."""
import json
import signal
from pathlib import Path

from frame import facts, main, run, write
from node_bed import fetch, subfolder
from service_bed import Running
from signer_bed import HERE, WAIT, created, served, stock


def module_file(folder, up, info, first):
    """A coalition with a Randomness of one member, whose source is the beacon."""
    head = run('services', 'randomness', '--example')[1].split('[[randomness')[0].replace('= 1000', '= 3000')
    one = f'committee = ["{facts("key", "show", up.key)["peer"]}@127.0.0.1:1"]\n'
    source = run('randomness', 'source', '--key', up.key, '--chain', info, '--first', first)[1]
    return write(folder, 'module.toml', head + one + source)


def assert_relayed(module, url, first):
    tick = facts('randomness', 'get', module.file, 2, *WAIT)
    assert tick['value'] == json.loads(fetch(f'{url}/public/{first + 1}')[1])['randomness']


def beacon(folder):
    """it feeds Randomness both ways, survives -9 of all, and drand-client verifies what three members sign"""
    text = 'trust = "majority"\nquorum = "majority"\n' + (HERE.parent / 'beacon.toml').read_text()  # two thirds would be four
    with created(folder, write(folder, 'beacon.toml', text)) as up, served(up.signer) as url:
        info, members = write(folder, 'info.json', fetch(url + '/info')[1]), sorted(up.members)
        latest = facts('check', 'drand', '--chain', info, write(folder, 'round', fetch(url + '/public/latest')[1]))['round']
        assert fetch(f'{url}/public/{latest + 1000}')[0] == 404 and fetch(url + '/public/x')[0] == 400

        pulls = subfolder(folder, 'pulls')
        write(pulls, 'randomness.settings.toml', f'supply = [{{ source = 0, urls = ["{url}/nothing", "{url}/"] }}]')
        with Running(pulls, module_file(pulls, up, info, latest - 2)) as module:
            assert_relayed(module, url, latest - 2)

        waits = subfolder(folder, 'waits')
        with Running(waits, module_file(waits, up, info, latest - 6)) as module:
            for member in members:
                node = Path(up.dir, member, 'node.toml')
                node.write_text(node.read_text().replace('../local.toml', module.file))
            up.kill(members)
            assert_relayed(module, url, latest - 6)

        for member in members[:2]:
            up.signal(member, signal.SIGSTOP)
        assert int(stock('drand', url, json.loads(fetch(url + '/chains')[1])[0], up.public)) >= latest


main(beacon)
