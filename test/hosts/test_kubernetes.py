#!/usr/bin/env python3
"""system/kubernetes.yml: its schema, and its pods. Speaks TAP.

There is no cluster here: each pod is made from the template, and run by pod_bed.py.
interop_kubernetes.py has the pods that Kubernetes makes.
"""
import functools
import json
import re
import shutil
import subprocess

from hosts_bed import HERE, play_on_hosts
from pod_bed import FIRST_TICK, HEALTHY, MANIFEST, MANUAL, Pod
from run_page import blocks
from stock import node_env
from tap import PATIENCE, until

PODS = [f'coalition-{i}.coalition' for i in range(3)]
running = {}


def validate(text):
    env = node_env('operations')
    return subprocess.run(['node', HERE / 'manifest.js'], input=text, env=env, capture_output=True, text=True, timeout=PATIENCE)


@functools.cache
def specs():
    checked = validate(MANIFEST)
    assert checked.returncode == 0, checked.stderr
    return {o['kind']: o['spec'] | {'name': o['metadata']['name']} for o in json.loads(checked.stdout)}


def start(hosts, name, founds=False):
    pods, desk = specs()['StatefulSet'], hosts['desk'].home
    spec, claim = pods['template']['spec'], pods['volumeClaimTemplates'][0]['metadata']['name']
    volumes = [*spec['volumes'], {'name': claim, 'persistentVolumeClaim': {'claimName': claim}}]

    def files(plural, named):
        """What the manual's `kubectl create` puts there."""
        how, source = re.search(rf'create {plural[:-1]} (?:generic )?{named} --from-(\w+)=(\S+)', MANUAL).groups()
        if how == 'literal':
            key, value = source.split('=')
            return {key: value.encode()} if founds else None
        path = desk / source
        return {file.name: file.read_bytes() for file in (path.iterdir() if path.is_dir() else [path])}

    running[name] = Pod(hosts[name], {'metadata': {'name': name.split('.')[0]}, 'spec': spec | {'volumes': volumes}},
                        files, lambda _: hosts[name].folder / 'volume')


def stop(name):
    running.pop(name).stop()


def probe(name, kind):
    return running[name].probe(kind, name)


def schema(hosts):
    """the manifest fits the API's schemas, which refuse a wrong type and a misspelt key"""
    service, pods = specs()['Service'], specs()['StatefulSet']
    assert PODS == [f'{pods["name"]}-{i}.{service["name"]}' for i in range(pods['replicas'])]
    assert pods['serviceName'] == service['name']
    assert (pods['template']['metadata']['labels'] == service['selector'] == pods['selector']['matchLabels'] ==
            specs()['PodDisruptionBudget']['selector']['matchLabels'] == specs()['NetworkPolicy']['podSelector']['matchLabels'])
    assert 'replicas' in validate(MANIFEST.replace('replicas: 3', 'replicas: three')).stderr
    assert 'subPathExp' in validate(MANIFEST.replace('subPathExpr', 'subPathExp')).stderr


def founding(hosts):
    """the pods found their committee, and pass their probes"""
    for host in hosts.values():
        host.install()
    hosts['desk'].type(blocks(MANUAL)[0])
    for name in PODS:
        start(hosts, name, founds=True)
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
            shutil.rmtree(hosts[name].folder / 'volume')
        start(hosts, name)
        hosts['desk'].run(HEALTHY, 'almanac: epoch 1, every member votes')
    assert hosts['desk'].run(FIRST_TICK) == before


def no_second_history(hosts):
    """pods that have all lost their volumes are alive, not ready, and found nothing"""
    specs()  # skips the case without the npm set
    for name in PODS:
        stop(name)
        shutil.rmtree(hosts[name].folder / 'volume')
        (hosts[name].folder / 'run/coalition.log').unlink()
    for name in PODS:
        start(hosts, name)
    until(lambda: all('no state on this disk: it waits' in log for log in hosts.logs().values()), 'all to wait')
    hosts['desk'].eventually(probe(PODS[0], 'liveness'))
    hosts['desk'].run(probe(PODS[0], 'readiness'), '503', status=1)
    for name in PODS:
        stop(name)


play_on_hosts([*PODS, 'desk'], [schema, founding, identities, no_second_history])
