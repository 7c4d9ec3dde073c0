#!/usr/bin/env python3
"""A committee whose members are 400 ms apart, one of them behind NAT. Speaks TAP.

  live_distance.py COALITION WIRE

It judges what happens, not how soon: times are rows of `make bench`.
"""
import json
import sys

from program import PROGRAM
from tap import PATIENCE, Missing, play, skip_all, until
from wan import Wan
from wan_bed import PORT, Committee

RTT_MS = 400
RELAY = f'key = "relay.key"\nlisten = "0.0.0.0:{PORT}"\ndir = "relay"\ncomponents = []\nrelay = {{ acl = [] }}\n'


def put(committee, value):
    ran = committee.run('desk', 'put', 'key', value, '--timeout', PATIENCE)
    assert ran.status == 0, ran
    return ran


def founding(wan, committee):
    """it is founded, and commits a far client's write"""
    committee.found()
    assert put(committee, 'first').seconds > 2 * RTT_MS / 1e3, 'the wire does not delay'


def reporting(wan, committee):
    """status needs no route to the member behind NAT, and tells the round trips"""
    hidden = committee.peer['c']
    ran = committee.run('desk', 'status', '--json', '--timeout', 3600)  # it must not wait that out
    nodes = {node['peer']: node for node in json.loads(ran.out)['nodes']}
    assert nodes[hidden]['through'] in (committee.peer['a'], committee.peer['b']) and 'links' not in nodes[hidden], ran
    for peer, node in nodes.items():
        component, = node['components']
        others = [m for m in component['members'] if m['peer'] != peer]
        assert [(m['path'], m['rtt_us'] >= 1000 * RTT_MS) for m in others] == [('direct', True)] * 2, others
        assert component['election_timeout_ms'] > 2 * RTT_MS, component


def operating(wan, committee):
    """committee needs no route to the leader behind NAT"""
    wan.path('*', '*', 20)
    committee.lead('c')
    ran = committee.run('desk', 'committee', '--wait')
    assert ran.status == 0 and f'{committee.peer["c"]}  voter    linked, leads, reached through ' in ran.out, ran
    ran = committee.run('desk', 'committee', '--check', '--key', committee.key, '--timeout', PATIENCE)
    assert ran.status == 0, ran


def single_points(wan, committee):
    """a committee is not healthy while two members are linked only through the third"""
    committee.lead('a')
    wan.cut('b', 'gateway')
    until(lambda: f'relayed by {committee.peer["a"][:16]}' in committee.run('desk', 'status', '--verbose').out, 'a relayed link')
    until(lambda: f'without {committee.peer["a"][:16]} too few' in committee.run('desk', 'committee').out, 'the verdict')


def spare_relay(wan, committee):
    """with a second relay it is healthy, though the third member still carries their link"""
    # It dials b before b tries it again, and must count as b's relay all the same.
    (wan.dir / 'relay.toml').write_text(f'{RELAY}peers = ["{committee.peer["b"]}@{wan.ip["b"]}:{PORT}"]\n')
    committee.process['relay'] = wan.start('relay', PROGRAM, 'host', 'start', '--unsupervised', 'relay.toml')
    ran = committee.run('desk', 'committee', '--wait')
    assert ran.status == 0, ran
    assert f'relayed by {committee.peer["a"][:16]}' in committee.run('desk', 'status', '--verbose').out
    committee.stop('relay')


def forgetting(wan, committee):
    """the majority needs the member behind NAT, and links to it again when the NAT forgets"""
    committee.stop('b')
    wan.forget('gateway')
    put(committee, 'second')


def main():
    cases = [founding, reporting, operating, single_points, spare_relay, forgetting]
    try:
        with Wan(sys.argv[2], 'a b gateway desk relay', RTT_MS) as wan:
            wan.behind('gateway', 'c')
            relay = f'{wan.run("relay", PROGRAM, "key", "new", "relay.key").out.strip()}@{wan.ip["relay"]}:{PORT}'
            # The members relay for no guest, so the desk's questions are passed on.
            committee = Committee(wan, PROGRAM, 'a b c', address={'c': f'{wan.ip["gateway"]}:{PORT}'},
                                  node=f'peers = ["{relay}"]\nrelay = {{ peers = 0 }}\n')
            sys.exit(1 if play(cases, wan, committee, go_on=False) else 0)
    except Missing as e:
        skip_all(cases, e)


main()
