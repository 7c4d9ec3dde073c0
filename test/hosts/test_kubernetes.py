#!/usr/bin/env python3
"""system/kubernetes.yml: its schema, and its pods. Speaks TAP.

There is no cluster here. Each pod is a host of hosts_bed.py, on which this test does what a kubelet
would: it lays out the manifest's volumes, runs its command as its user, and asks its probes.
"""
import functools
import json
import os
import shutil
import subprocess

from hosts_bed import HERE, ROOT, play_on_hosts
from run_page import blocks
from stock import node_env
from tap import PATIENCE, until

TEXT = (ROOT / 'system/kubernetes.yml').read_text()
MANUAL = (ROOT / 'docs/how-to/kubernetes.md').read_text()
PODS = [f'coalition-{i}.coalition' for i in range(3)]
HEALTHY = 'coalition committee coalition.toml --wait'
FIRST_TICK = 'coalition stream tail coalition.toml almanac ticks --oldest -n 1 --timeout 60'
running = {}


def validate(text):
    return subprocess.run(['node', HERE / 'manifest.js'], input=text, env=node_env('operations'),
                          capture_output=True, text=True, timeout=PATIENCE)


@functools.cache
def specs():
    checked = validate(TEXT)
    assert checked.returncode == 0, checked.stderr
    return {o['kind']: o['spec'] | {'name': o['metadata']['name']} for o in json.loads(checked.stdout)}


def pod_spec():
    return specs()['StatefulSet']['template']['spec']


def mount(host, desk, where):
    volume = next((v for v in pod_spec()['volumes'] if v['name'] == where['name']), {})
    path = host.folder / where['mountPath'].lstrip('/')
    (path.parent if 'subPathExpr' in where else path).mkdir(exist_ok=True)
    if 'secret' in volume:
        assert f'secret generic {volume["secret"]["secretName"]} --from-file=keys' in MANUAL
        shutil.copy(desk.home / 'keys' / where['subPathExpr'].replace('$(POD)', host.name.split('.')[0]), path)
        path.chmod(volume['secret']['defaultMode'])
    elif 'configMap' in volume:
        assert f'configmap {volume["configMap"]["name"]} --from-file=coalition.toml' in MANUAL
        shutil.copy(desk.home / 'coalition.toml', path)
    else:
        assert where['name'] == specs()['StatefulSet']['volumeClaimTemplates'][0]['metadata']['name']
        path.chmod(0o2775)
    os.chown(path, 0, pod_spec()['securityContext']['fsGroup'])


def start(hosts, name, **env):
    host, (container,), user = hosts[name], pod_spec()['containers'], pod_spec()['securityContext']
    assert set(env) <= {variable['name'] for variable in container['env']}
    for where in container['volumeMounts']:
        mount(host, hosts['desk'], where)
    with open(host.folder / 'run/coalition.log', 'ab') as log:
        running[name] = subprocess.Popen(
            host.inside('setpriv', f'--reuid={user["runAsUser"]}', f'--regid={user["runAsGroup"]}',
                        f'--groups={user["fsGroup"]}', '--no-new-privs', 'env', '-C', container['workingDir'],
                        *container['command']), env=host.env | env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def stop(name):
    running[name].terminate()
    assert running.pop(name).wait(PATIENCE) == 0


def probe(name, kind):
    container = pod_spec()['containers'][0]
    get = container[kind + 'Probe']['httpGet']
    port = next(p['containerPort'] for p in container['ports'] if p['name'] == get['port'])
    return f'curl -fsS http://{name}:{port}{get["path"]}'


def schema(hosts):
    """the manifest fits the API's schemas, which refuse a wrong type and a misspelt key"""
    service, pods = specs()['Service'], specs()['StatefulSet']
    assert PODS == [f'{pods["name"]}-{i}.{service["name"]}' for i in range(pods['replicas'])]
    assert pods['serviceName'] == service['name']
    assert (pods['template']['metadata']['labels'] == service['selector'] == pods['selector']['matchLabels'] ==
            specs()['PodDisruptionBudget']['selector']['matchLabels'] == specs()['NetworkPolicy']['podSelector']['matchLabels'])
    assert 'replicas' in validate(TEXT.replace('replicas: 3', 'replicas: three')).stderr
    assert 'subPathExp' in validate(TEXT.replace('subPathExpr', 'subPathExp')).stderr


def founding(hosts):
    """the pods found their committee, and pass their probes"""
    for host in hosts.values():
        host.install()
    for block in blocks(MANUAL):
        hosts['desk'].type(block)
    for name in PODS:
        start(hosts, name, FOUND='yes')
    hosts['desk'].run(HEALTHY)
    for kind in ('startup', 'liveness', 'readiness'):
        hosts['desk'].eventually(probe(PODS[0], kind))


def identities(hosts):
    """a restarted pod and one with an empty volume keep their seats, and the history stays"""
    specs()  # skips the case without the npm set
    before = hosts['desk'].run(FIRST_TICK)
    for name, loses_volume in (PODS[0], False), (PODS[1], True):
        stop(name)
        if loses_volume:
            shutil.rmtree(hosts[name].folder / 'var/lib/coalition')
        start(hosts, name)
        hosts['desk'].run(HEALTHY, 'almanac: epoch 1, every member votes')
    assert hosts['desk'].run(FIRST_TICK) == before


def no_second_history(hosts):
    """pods that have all lost their volumes are alive, not ready, and found nothing"""
    specs()  # skips the case without the npm set
    for name in PODS:
        stop(name)
        shutil.rmtree(hosts[name].folder / 'var/lib/coalition')
        (hosts[name].folder / 'run/coalition.log').unlink()
    for name in PODS:
        start(hosts, name)
    until(lambda: all('no state on this disk: it waits' in log for log in hosts.logs().values()), 'all to wait')
    hosts['desk'].eventually(probe(PODS[0], 'liveness'))
    hosts['desk'].run(probe(PODS[0], 'readiness'), '503', status=1)
    for name in PODS:
        stop(name)


play_on_hosts([*PODS, 'desk'], [schema, founding, identities, no_second_history])
