"""A market with all four kinds of backend, and what must hold when its tests are over."""
import json
import re
from pathlib import Path
from urllib.request import urlopen

from market import NODE
from bridge_bed import trust_emulator
from cloud.server import Cloud
from live_bed import PROGRAM, ask, checked
from service_bed import stored_bytes
from tap import note, until

REGIONS = {'aws': 'eu-central-1', 'gcp': 'europe-west4', 'azure': 'westeurope'}
CREATE = {'aws': 'aws.RunInstances', 'gcp': 'gcp.insert', 'azure': 'azure.put_vm'}
MRTD = '22' * 48
MICROUSD_A_SECOND = 100  # of the mock's types


def opens(m):
    """every stall has a card, with a quote where the bridge runs in a guest"""
    m.counted, m.spent = [], 0  # by leaves_nothing()
    m.cloud = m.enter_context(Cloud())
    m.apis, m.attest = m.cloud.apis, ('--attest', m.folder / 'emulator/attest.toml')
    ask('emulator', m.folder / 'emulator', '--mr-td', MRTD)
    m.open(m.cloud.backend('aws', m.folder, machines=60), m.cloud.backend('gcp', m.folder) + f'tdx = true\nmr_td = ["{MRTD}"]\n',
           m.cloud.backend('azure', m.folder), m.metal(), m.metal(REGIONS['azure']), rest='8s',
           up=['--http', '--tdx-emulator', m.folder / 'emulator'])
    m.first_cards = until(lambda: len(cards := m.cards()) == 4 and cards, 'four cards')
    assert [r for r, card in m.first_cards.items() if card['capabilities']['tdx_capable']] == [REGIONS['gcp']]
    until(lambda: len({card['quote'] for card in m.cards().values()} - {None}) == 4, 'a quote on each')
    assert m.first_cards[REGIONS['aws']]['declared_rates'][0]['core_hour_microusd'] == 198000
    until(lambda: '+tdx is not verified: ' in m.log(), 'the module to refuse the quote')
    trust_emulator(PROGRAM, m.up, m.folder / 'emulator')
    until(lambda: '+tdx is verified' in m.log(), 'the module to take it')


def rent(m, kind, **more):
    return m.rent(region=REGIONS[kind], **more)


def made(m, rental):
    """The instances that were ever made for it."""
    return [i for api in m.apis.values() for i in api.instances if rental.grant in (i.script or '')]


def plant(m, kind, grant, age=3600, ours=True):
    mark = m.first_cards[REGIONS[kind]]['provider_id'] if ours else '0' * 40
    with m.cloud.lock:
        instance = m.apis[kind].plant({'coalition-bridge': mark[:40], 'coalition-grant': grant[:40]})
        instance.created -= age
    return instance


def leaves_nothing(m):
    """afterwards every list is empty, and `spent` has grown by the time for which machines ran"""
    m.idle()
    assert not any(api.alive() for api in m.apis.values()) and not m.apis['azure'].groups and not m.cloud.strays
    assert not any(host.run(f'{m.runner} list') for host in m.hosts)
    bought = [i for api in m.apis.values() for i in api.instances if i.script and i not in m.counted]
    spent = m.state()['spent_microusd']
    excess = (spent - m.spent) / MICROUSD_A_SECOND - sum(i.ended - i.created for i in bought)
    # A machine is counted in whole seconds, from before it is made until its end is seen. However many there are, all that
    # stays below half of the shortest grant, so one that is counted twice or not refunded shows.
    slack = min(int(re.search(r'"until":(\d+)', i.script)[1]) - i.created for i in bought) / 2
    note(f'{len(bought)} machines: {excess:.0f} s more were spent than ran, of {slack:.0f} s that may be')
    assert -len(bought) <= excess <= slack
    m.counted, m.spent = m.counted + bought, spent


def keeps_secrets(m):
    """no secret is in a log, the status, the metrics, the page or a surface, and the node can leave no core file"""
    shown = stored_bytes(m.up.dir)
    shown += (checked('status', m.up.file, '--json') + json.dumps(m.state())).encode()
    shown += urlopen(m.up.members[NODE]['http'] + '/metrics').read()
    assert re.search(rb'coalition_bridge_calls_total{.*backend="aws-1",then="up"} [1-9]', shown)
    seeds = [re.search(r'"host":"(\w+)"', i.script)[1] for api in m.apis.values() for i in api.instances if i.script]
    seeds = [(m.home / 'bridge.secret').read_bytes().hex(), *seeds[:3]]
    texts = [*m.cloud.secrets, *seeds, m.hosts[0].key.read_text().splitlines()[4]]
    assert bytes.fromhex(m.grants[0]) in shown
    assert not any(secret in shown for secret in [*map(str.encode, texts), *map(bytes.fromhex, seeds)])
    assert re.search(r'core file size +0 +0', Path(f'/proc/{m.up.pid(NODE)}/limits').read_text())
