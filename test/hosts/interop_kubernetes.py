#!/usr/bin/env python3
"""system/kubernetes.yml and the commands of its manual, against Kubernetes' control plane. Speaks TAP.

cluster_bed.py says what is real. Called as hosts_bed.py says.
"""
import re
import shlex
import subprocess

from cluster_bed import CORE, WORKERS, Cluster, Refused, Shell
from hosts_bed import ROOT, Hosts, play_on_hosts
from pod_bed import FIRST_TICK, HEALTHY, MANIFEST, MANUAL
from run_page import blocks
from stock import outside
from tap import Missing, note, skip_all

RELEASE = '2ab77541c'  # 0.7.0
PODS = [f'coalition-{i}' for i in range(3)]
KEYS, FOUND, UPGRADE, CHANGE_FILES = blocks(MANUAL)
APPLY = 'kubectl apply --validate=strict --warnings-as-errors -f kubernetes.yml'
SET = '/apis/apps/v1/namespaces/default/statefulsets/coalition'
BUDGET = '/apis/policy/v1/namespaces/default/poddisruptionbudgets/coalition'
cluster = workers = first_tick = None  # validation() and founding() set them


def command_to(task: str) -> str:
    """The first command in a row of the manual's table."""
    return re.search(rf'^\| {task}[^|]*\| `([^`]*)`', MANUAL, re.M)[1]


def write_manifest(*changes: tuple[str, str]) -> None:
    text = MANIFEST
    for old, new in changes:
        assert old in text, old
        text = text.replace(old, new, 1)
    (cluster.home / 'kubernetes.yml').write_text(text)


def uids() -> dict[str, str]:
    return {name: pod['metadata']['uid'] for name, pod in cluster.named('pods').items()}


def refusal(path: str, body: dict[str, object]) -> Refused | None:
    try:
        cluster.call('POST', path + '?dryRun=All', body)
    except Refused as e:
        return e
    return None


def refusal_to_evict(name: str) -> Refused | None:
    return refusal(f'{CORE}/pods/{name}/eviction', {'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': name}})


def is_whole(hosts: Hosts) -> None:
    """Three pods are ready and have their names, all vote, and the history is the first one."""
    cluster.until(lambda: len(workers.ready) == 3 and workers.names == {
        f'{name}.coalition': workers.address(workers.running(name).host) for name in PODS}, 'three ready pods')
    hosts['desk'].run(HEALTHY, 'almanac: epoch 1, every member votes')
    assert hosts['desk'].run(FIRST_TICK) == first_tick


def validation(hosts: Hosts) -> None:
    """the API server accepts every object, strictly and without a warning, under Pod Security's `restricted`"""
    global cluster
    cluster = Cluster(hosts)
    note('Kubernetes ' + cluster.call('GET', '/version')['gitVersion'])
    cluster.run('kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted')
    write_manifest()
    assert cluster.run(APPLY + ' --dry-run=server').count('created (server dry run)') == MANIFEST.count('\nkind: ') == 4


def broken_manifests(hosts: Hosts) -> None:
    """it refuses a misspelt key, a wrong selector, a negative budget and a privilege"""
    for old, new, why in (('subPathExpr', 'subPathExp', 'unknown field'),
                          ('matchLabels: {app', 'matchLabels: {other', '`selector` does not match template `labels`'),
                          ('maxUnavailable: 1', 'maxUnavailable: -1', 'spec.maxUnavailable: Invalid value'),
                          ('allowPrivilegeEscalation: false', 'allowPrivilegeEscalation: true', 'violate PodSecurity')):
        write_manifest((old, new))
        cluster.run(APPLY + ' --dry-run=server', why, status=1)


def from_release(hosts: Hosts) -> None:
    """the manifest applies over the released one; a change of an immutable field does not"""
    old = subprocess.run(['git', '-C', ROOT, 'show', f'{RELEASE}:system/kubernetes.yml'], capture_output=True, text=True)
    if old.returncode != 0:
        raise Missing(f'needs a clone with the commit {RELEASE}')
    write_manifest((MANIFEST, old.stdout))
    cluster.run(APPLY)
    write_manifest()
    cluster.run(APPLY, 'statefulset.apps/coalition configured')
    write_manifest(('storage: 10Gi', 'storage: 20Gi'))
    cluster.run(APPLY, 'The StatefulSet "coalition" is invalid', status=1)
    cluster.run('kubectl delete -f kubernetes.yml')


def founding(hosts: Hosts) -> None:
    """the manual's commands make three pods with a worker, a claim and a name each, which found the committee"""
    global workers, first_tick
    workers = cluster.add_workers(hosts)
    for host in hosts.values():
        host.install()
    write_manifest()
    hosts['desk'].type(KEYS)
    cluster.run(FOUND.script)
    pods = cluster.named('pods')
    assert sorted(pods) == PODS and sorted(pod['spec']['nodeName'] for pod in pods.values()) == WORKERS
    assert sorted(cluster.named('persistentvolumeclaims')) == [f'data-{name}' for name in PODS]
    first_tick = hosts['desk'].run(FIRST_TICK)
    is_whole(hosts)
    for task, prints in ('check it', 'every member votes'), ('open', 'http://127.0.0.1:9464/#token='):
        _, _, name, _, *command = shlex.split(command_to(task))
        cluster.until(lambda: prints in workers.running(name).execute(*command).stdout, command_to(task))


def pod_security(hosts: Hosts) -> None:
    """the level that admitted those pods refuses the same pod as root"""
    spec = cluster.named('pods')[PODS[0]]['spec']
    pod = {'metadata': {'name': 'copy'}, 'spec': spec}
    assert refusal(f'{CORE}/pods', pod) is None
    spec['securityContext'] |= {'runAsNonRoot': False, 'runAsUser': 0}
    assert 'violates PodSecurity' in refusal(f'{CORE}/pods', pod).message


def drain(hosts: Hosts) -> None:
    """one worker can be drained; the budget then refuses to evict either of the other pods"""
    cluster.run(f'kubectl drain {cluster.named("pods")[PODS[0]]["spec"]["nodeName"]}', f'pod/{PODS[0]} evicted')
    cluster.until(lambda: any('anti-affinity' in c.get('message', '') for c in cluster.named('pods')[PODS[0]]['status']['conditions']),
                  'the scheduler to keep the pod from the other workers')
    cluster.until(lambda: cluster.call('GET', BUDGET)['status']['currentHealthy'] == 2, 'the budget to count two')
    for name in PODS[1:]:
        refused = refusal_to_evict(name)
        assert refused and refused.code == 429 and 'disruption budget' in refused.message, refused


def upgrade(hosts: Hosts) -> None:
    """the upgrade waits for the missing member, then replaces one pod at a time, each at another address"""
    write_manifest(('localhost/coalition:', 'localhost/next:'), ('memory: 1Gi', 'memory: 2Gi'))
    cluster.until(lambda: cluster.call('GET', SET)['status']['readyReplicas'] == 2, 'the StatefulSet to count two')
    workers.stops.clear()
    shell = Shell(cluster, UPGRADE.script)
    cluster.until(lambda: 'Waiting for' in shell.output(), 'the upgrade to wait')
    assert cluster.call('GET', SET)['metadata']['generation'] == 1
    cluster.run('kubectl uncordon ' + ' '.join(WORKERS))
    shell.finish()
    assert workers.stops == [(name, 2) for name in reversed(PODS)], workers.stops
    for pod in workers.pods.values():
        assert pod.container['image'].startswith('localhost/next:') and 'FOUND' not in pod.env
    is_whole(hosts)
    cluster.until(lambda: refusal_to_evict(PODS[1]) is None, 'the budget to allow an eviction again')


def failed_upgrade(hosts: Hosts) -> None:
    """an upgrade whose pod does not start touches no other, and the old file undoes it"""
    before, good = uids(), (cluster.home / 'kubernetes.yml').read_text()
    write_manifest(('exec coalition host start --unsupervised', 'exec false'))
    cluster.run(APPLY)
    cluster.until(lambda: workers.running(PODS[2]).process.poll() == 1, 'the new pod to fail')
    write_manifest((MANIFEST, good))
    cluster.run(command_to('undo'))
    is_whole(hosts)
    assert [name for name, uid in uids().items() if uid != before[name]] == [PODS[2]]


def changed_files(hosts: Hosts) -> None:
    """changed files reach every pod, one at a time"""
    with open(cluster.home / 'coalition.toml', 'a') as file:
        file.write('# changed\n')
    workers.stops.clear()
    cluster.run(CHANGE_FILES.script)
    assert workers.stops == [(name, 2) for name in reversed(PODS)], workers.stops
    is_whole(hosts)
    for name in PODS:
        assert '# changed' in workers.running(name).execute('cat', '/etc/coalition/coalition.toml').stdout


def volumes(hosts: Hosts) -> None:
    """a pod whose claim is deleted gets an empty volume, which the others refill; a claim may be enlarged"""
    claim = f'data-{PODS[0]}'
    lost = workers.volume_of(claim)
    cluster.run(command_to('replace one lost volume'))
    is_whole(hosts)
    assert workers.volume_of(claim) != lost
    cluster.run(command_to('enlarge a volume'), f'{claim} patched')


def removal(hosts: Hosts) -> None:
    """deleting the manifest's objects stops the pods and keeps their claims"""
    cluster.run('kubectl delete -f kubernetes.yml')
    cluster.until(lambda: not uids(), 'the pods to go')
    claims = cluster.named('persistentvolumeclaims').values()
    assert [claim['metadata'].get('deletionTimestamp') for claim in claims] == [None] * 3


CASES = [validation, broken_manifests, from_release, founding, pod_security, drain, upgrade, failed_upgrade,
         changed_files, volumes, removal]
try:
    outside('kubernetes')
except Missing as e:
    skip_all(CASES, e)
play_on_hosts(['desk', *(f'address-{i}' for i in range(4))], CASES)
