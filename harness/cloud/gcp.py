"""Compute Engine's instances and operations, and tokens for a service account."""
import base64
import json
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from .common import Answer, Api, Instance, page, require

ZONE, EMAIL = 'europe-west4-a', 'bridge@project.example'
TOLERATED_SECONDS = 300
RUN_SECONDS = range(30, 120 * 86400 + 1)
ZONE_SECONDS = 8 * 3600  # its timestamps are in Pacific time


def decoded(part):
    return base64.urlsafe_b64decode(part + '==')


def described(i):
    return {'name': i.name, 'status': 'RUNNING' if i.running else 'PROVISIONING', 'labels': i.tags,
            'labelFingerprint': str(sorted(i.tags.items())),
            'creationTimestamp': time.strftime('%Y-%m-%dT%H:%M:%S.000-08:00', time.gmtime(i.created - ZONE_SECONDS)),
            'networkInterfaces': [{'accessConfigs': [{'natIP': i.address} if i.running and i.address else {}]}]}


def check_scheduling(vm):
    scheduling, family = vm['scheduling'], vm['machineType'].rpartition('/')[2].partition('-')[0]
    terminates, limit = scheduling.get('onHostMaintenance') == 'TERMINATE', scheduling.get('maxRunDuration')
    require(not terminates or family != 'e2', 400, 'badRequest', 'An E2 must migrate during maintenance.')
    require(terminates or ('confidentialInstanceConfig' not in vm and family not in ('a2', 'a3', 'g2')), 400, 'badRequest',
            'This machine cannot migrate.')
    require(not limit or int(limit['seconds']) in RUN_SECONDS, 400, 'invalid', 'The run time is 30 seconds to 120 days.')
    require(bool(limit) == ('instanceTerminationAction' in scheduling), 400, 'invalid', 'A run time and its action go together.')


class Gcp(Api):
    EXPIRED = 'authError'

    def __init__(self, cloud):
        super().__init__(cloud)
        self.operations = {}  # name: (is it done?, its error's code)

    def rotate(self):
        self.key = subprocess.check_output(['openssl', 'genrsa', '2048'], stderr=subprocess.DEVNULL, text=True)
        self.cloud.secrets.append(self.key.splitlines()[10])
        self.login = json.dumps({'type': 'service_account', 'client_email': EMAIL, 'private_key': self.key}, indent=2)
        self.tokens.clear()

    def settings(self):
        return (f'token_endpoint = "{self.endpoint}/token"\n'
                f'place = {{ project = "project", zone = "{ZONE}", image = "images/1", subnet = "subnetworks/1" }}\n')

    def plant(self, tags):
        return Instance(self, 'g-' + tags['coalition-grant'], 'planted', tags)

    def route(self, r):
        if r.parts[-1] in ('token', 'wait', 'setLabels'):
            return r.parts[-1]
        return 'list' if 'aggregated' in r.parts else {'POST': 'insert', 'GET': 'get', 'DELETE': 'delete'}[r.command]

    def refuse(self, r, status, code, message=''):
        if status == 200:
            return self.begin(r, code=code)
        error = {'code': status, 'message': message, 'errors': [{'reason': code, 'message': message}]}
        return Answer({'error': code if r.call == 'token' else error}, status)

    def token(self, r):
        signed, _, signature = r.form['assertion'].rpartition('.')
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, 'key').write_text(self.key)
            Path(folder, 'signature').write_bytes(decoded(signature))
            verdict = subprocess.run(['openssl', 'dgst', '-sha256', '-prverify', 'key', '-signature', 'signature'],
                                     input=signed.encode(), cwd=folder, capture_output=True)
        claims = json.loads(decoded(signed.partition('.')[2]))
        require(verdict.returncode == 0 and (claims['iss'], claims['aud']) == (EMAIL, self.endpoint + '/token')
                and abs(claims['iat'] - self.cloud.now()) < TOLERATED_SECONDS, 400, 'invalid_grant')
        return self.new_token()

    def begin(self, r, done=lambda: True, code=None):
        name = str(uuid.UUID(r.query['requestId']) if 'requestId' in r.query else uuid.uuid4())
        self.operations.setdefault(name, (done, code))
        return Answer({'name': name, 'status': 'RUNNING'})

    def wait(self, r):
        done, code = self.operations[r.parts[-2]]
        return Answer({'name': r.parts[-2], 'status': 'DONE' if done() else 'RUNNING',
                       **({'error': {'errors': [{'code': code}]}} if code else {})})

    def insert(self, r):
        vm = json.loads(r.body)
        if r.query['requestId'] in self.operations:
            return self.begin(r)
        check_scheduling(vm)
        require(not self.named(vm['name']), 409, 'alreadyExists')
        made = Instance(self, vm['name'], vm['machineType'].rpartition('/')[2], vm['labels'],
                        vm['metadata']['items'][0]['value'], r.fault)
        made.confidential = 'confidentialInstanceConfig' in vm
        return self.begin(r, lambda: made.visible)

    def instance(self, r):
        found = self.named(r.parts[r.parts.index('instances') + 1])
        require(found and ZONE in r.parts, 404, 'notFound')
        return found

    def get(self, r):
        return Answer(described(self.instance(r)))

    def setLabels(self, r):
        wanted, instance = json.loads(r.body), self.instance(r)
        require(wanted['labelFingerprint'] == described(instance)['labelFingerprint'], 412, 'conditionNotMet')
        instance.tags = wanted['labels']
        return self.begin(r)

    def list(self, r):
        label, _, value = r.query['filter'].removeprefix('labels.').partition('=')
        found, token = page([described(i) for i in self.alive() if i.visible and i.tags.get(label) == value],
                            r.query.get('pageToken'))
        return Answer({'items': {'zones/empty-a': {'warning': {}}, 'zones/' + ZONE: {'instances': found}},
                       **({'nextPageToken': token} if token else {})})

    def delete(self, r):
        if r.query.get('requestId') not in self.operations:
            self.instance(r).end()
        return self.begin(r)
