"""A Kubernetes cluster for a test of hosts_bed.py: the real control plane, and a stand-in for its workers.

etcd, kube-apiserver, kube-controller-manager and kube-scheduler listen on the loopback of the test's
own network namespace, which has no route, and end with its pid namespace. Nothing runs in the
background here: the workers act only while the test waits in Cluster.until().
"""
import base64
import json
import os
import secrets
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from hosts_bed import Host, Hosts
from pod_bed import Object, Pod
from stock import outside
from tap import PATIENCE, Unanswered, note, until

SERVER = 'https://127.0.0.1:6443'
CORE = '/api/v1/namespaces/default'
# Not the controllers of nodes, which would evict the pods of workers that send no heartbeat.
CONTROLLERS = 'statefulset,disruption,endpointslice,serviceaccount,garbagecollector,persistentvolume-binder,pvc-protection'
WORKERS = ['worker-a', 'worker-b', 'worker-c']
VOLUMES = 4  # three, and one to replace a lost one
LONG = 5 * PATIENCE  # for a start of the control plane, or a rollout


class Refused(Unanswered):
    def __init__(self, code: int, message: str) -> None:
        super().__init__(f'{code}: {message}')
        self.code, self.message = code, message


class Cluster:
    """Starts the API server. Commands run in the home of the host `desk`; the other hosts are for pods."""

    def __init__(self, hosts: Hosts) -> None:
        self.bin, self.folder = outside('kubernetes').resolve() / 'env/bin', hosts.folder / 'cluster'
        self.home, self.token = hosts['desk'].home, secrets.token_hex(16)
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}
        self.workers: Workers | None = None
        self.folder.mkdir()
        self.config, certificate, key = (self.folder / name for name in ('config', 'apiserver.crt', 'accounts.key'))
        self.env = {'PATH': f'{self.bin}:{os.environ["PATH"]}', 'HOME': str(self.folder), 'KUBECONFIG': str(self.config)}
        self.config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test',
            'clusters': [{'name': 'test', 'cluster': {'server': SERVER, 'certificate-authority': str(certificate)}}],
            'users': [{'name': 'test', 'user': {'token': self.token}}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'test'}}]}))
        (self.folder / 'tokens').write_text(f'{self.token},admin,admin,system:masters\n')
        subprocess.run(['openssl', 'genrsa', '-out', key, '2048'], check=True, capture_output=True)
        self.start('etcd', '--data-dir=etcd', '--unsafe-no-fsync', '--listen-peer-urls=http://127.0.0.1:2380',
                   '--listen-client-urls=http://127.0.0.1:2379', '--advertise-client-urls=http://127.0.0.1:2379')
        until(lambda: urllib.request.urlopen('http://127.0.0.1:2379/health', timeout=PATIENCE).read(), 'etcd', LONG)
        self.start('kube-apiserver', '--etcd-servers=http://127.0.0.1:2379', '--bind-address=127.0.0.1',
                   '--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none', f'--cert-dir={self.folder}',
                   '--token-auth-file=tokens', '--authorization-mode=RBAC', '--service-cluster-ip-range=10.96.0.0/24',
                   f'--service-account-issuer={SERVER}', f'--service-account-key-file={key}',
                   f'--service-account-signing-key-file={key}', '--disable-admission-plugins=TaintNodesByCondition')
        self.tls = self.until(lambda: ssl.create_default_context(cafile=certificate), "the server's certificate")
        self.until(lambda: self.call('GET', '/readyz') and self.call('GET', CORE), 'the API server')

    def start(self, program: str, *flags: str) -> None:
        with open(self.folder / f'{program}.log', 'wb') as log:
            self.daemons[program] = subprocess.Popen([self.bin / program, *flags], cwd=self.folder, env=self.env,
                                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def add_workers(self, hosts: Hosts) -> 'Workers':
        """From now on pods are made, scheduled and run."""
        shared = f'--kubeconfig={self.config}', '--leader-elect=false', '--secure-port=0'
        self.start('kube-controller-manager', *shared, f'--controllers={CONTROLLERS}')
        self.start('kube-scheduler', *shared)
        self.workers = Workers(self, hosts)
        self.until(lambda: self.call('GET', f'{CORE}/serviceaccounts/default'), 'the controllers')
        return self.workers

    def call(self, method: str, path: str, body: Object | None = None) -> Any:
        kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        request = urllib.request.Request(SERVER + path, body and json.dumps(body).encode(), method=method,
                                         headers={'Authorization': f'Bearer {self.token}', 'Content-Type': kind})
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=PATIENCE) as answer:
                return json.load(answer) if 'json' in answer.headers['Content-Type'] else answer.read()
        except urllib.error.HTTPError as e:
            raise Refused(e.code, e.read().decode()) from None

    def named(self, plural: str) -> dict[str, Object]:
        return {item['metadata']['name']: item for item in self.call('GET', f'{CORE}/{plural}')['items']}

    def until(self, condition: Callable[[], Any], what: str) -> Any:
        def step() -> Any:
            for program, daemon in self.daemons.items():
                assert daemon.poll() is None, (self.folder / f'{program}.log').read_text()[-3000:]
            if self.workers:
                self.workers.step()
            return condition()

        try:
            return until(step, what, LONG)
        except AssertionError:
            if self.workers:
                for event in list(self.named('events').values())[-20:]:
                    note(f'{event["involvedObject"]["name"]}: {event["message"]}')
            raise

    def run(self, script: str, prints: str = '', status: int = 0) -> str:
        return Shell(self, script).finish(prints, status)


class Shell:
    """A script that has kubectl, while it runs."""

    def __init__(self, cluster: Cluster, script: str) -> None:
        self.cluster, self.script = cluster, script
        out, self.path = tempfile.mkstemp(dir=cluster.folder)
        self.process = subprocess.Popen(['bash', '-euo', 'pipefail', '-c', script], cwd=cluster.home, env=cluster.env,
                                        stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        os.close(out)

    def output(self) -> str:
        return Path(self.path).read_text()

    def finish(self, prints: str = '', status: int = 0) -> str:
        self.cluster.until(lambda: self.process.poll() is not None, self.script)
        assert self.process.returncode == status and prints in self.output(), f'{self.script}\n{self.output()}'
        return self.output()


class Workers:
    """Stands in for the kubelets, the storage and the DNS.

    A new pod gets the address that has been free longest, so a member comes back at another one.
    It is ready from the first time that its probe passes, and is not started again if it ends."""

    def __init__(self, cluster: Cluster, hosts: Hosts) -> None:
        self.cluster, self.hosts = cluster, hosts
        self.free = [host for name, host in hosts.items() if name != 'desk']
        self.pods: dict[str, Pod] = {}  # by uid
        self.ready: set[str] = set()
        self.stops: list[tuple[str, int]] = []  # the name of each pod that was deleted, and how many ready ones that left
        self.names: dict[str, str] = {}  # the DNS
        room = {'cpu': '2', 'memory': '4Gi', 'pods': '10'}
        for name in WORKERS:
            cluster.call('POST', '/api/v1/nodes', {'metadata': {'name': name, 'labels': {'kubernetes.io/hostname': name}},
                                                   'status': {'capacity': room, 'allocatable': room}})
        cluster.call('POST', '/apis/storage.k8s.io/v1/storageclasses', {
            'metadata': {'name': 'disk', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}},
            'provisioner': 'kubernetes.io/no-provisioner', 'allowVolumeExpansion': True})
        for i in range(VOLUMES):
            cluster.call('POST', '/api/v1/persistentvolumes', {'metadata': {'name': f'disk-{i}'}, 'spec': {
                'storageClassName': 'disk', 'capacity': {'storage': '10Gi'}, 'accessModes': ['ReadWriteOnce'],
                'hostPath': {'path': str(cluster.folder / f'disk-{i}')}}})

    def address(self, host: Host) -> str:
        return self.hosts.wire.nodes[host.index][0]

    def running(self, name: str) -> Pod:
        return {pod.name: pod for pod in self.pods.values()}[name]

    def files(self, plural: str, name: str) -> dict[str, bytes] | None:
        found = self.cluster.named(plural).get(name)
        return found and {file: base64.b64decode(text) if plural == 'secrets' else text.encode()
                          for file, text in found['data'].items()}

    def volume_of(self, claim: str) -> Path:
        return self.cluster.folder / self.cluster.named('persistentvolumeclaims')[claim]['spec']['volumeName']

    def step(self) -> None:
        for name, pod in self.cluster.named('pods').items():
            uid = pod['metadata']['uid']
            if 'deletionTimestamp' in pod['metadata']:
                self.remove(name, uid)
            elif 'nodeName' in pod['spec']:
                self.keep(pod, uid)
        self.publish_names()

    def keep(self, pod: Object, uid: str) -> None:
        if uid not in self.pods:
            self.pods[uid] = Pod(self.free[0], pod, self.files, self.volume_of)
            del self.free[0]
        running = self.pods[uid]
        address = self.address(running.host)
        if uid in self.ready:
            assert running.process.poll() is None, f'{running.name} ended with {running.process.returncode}'
        elif self.hosts['desk'].attempt(running.probe('readiness', address)).returncode == 0:
            self.ready.add(uid)
        ready = {'type': 'Ready', 'status': str(uid in self.ready)}
        if not any(ready.items() <= condition.items() for condition in pod['status'].get('conditions', [])):
            ready['lastTransitionTime'] = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())
            self.cluster.call('PATCH', f'{CORE}/pods/{running.name}/status', {'status': {
                'phase': 'Running', 'podIP': address, 'podIPs': [{'ip': address}], 'conditions': [ready]}})

    def remove(self, name: str, uid: str) -> None:
        if running := self.pods.pop(uid, None):
            if uid in self.ready:
                self.ready.remove(uid)
                running.stop()
            else:
                running.process.kill()
                running.process.wait()
            self.stops.append((name, len(self.ready)))
            self.free.append(running.host)
        self.cluster.call('DELETE', f'{CORE}/pods/{name}', {'gracePeriodSeconds': 0, 'preconditions': {'uid': uid}})

    def publish_names(self) -> None:
        """A headless Service's ready endpoints, as they resolve in its namespace."""
        slices = self.cluster.call('GET', '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices')['items']
        names = {f'{endpoint["hostname"]}.{one["metadata"]["labels"]["kubernetes.io/service-name"]}': endpoint['addresses'][0]
                 for one in slices for endpoint in one['endpoints'] or ()
                 if 'hostname' in endpoint and endpoint['conditions']['ready']}
        if names != self.names:
            self.names = names
            for host in self.hosts.values():
                (host.folder / 'etc/hosts.new').write_text(''.join(f'{ip} {name}\n' for name, ip in names.items()))
                (host.folder / 'etc/hosts.new').replace(host.folder / 'etc/hosts')
