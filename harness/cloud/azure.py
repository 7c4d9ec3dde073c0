"""Azure's resource groups, virtual machines and operations, and tokens for client credentials."""
import base64
import json
import re
import time
from urllib.parse import urlencode

from .common import Answer, Api, Instance, page, require


class Azure(Api):
    EXPIRED = 'ExpiredAuthenticationToken'

    def __init__(self, cloud):
        super().__init__(cloud)
        self.groups = {}  # name: tags, which its instance shares
        self.created = {}  # name: when the group was made

    def rotate(self):
        self.key = self.secret() + '&=~'
        self.login = f'tenant = "tenant"\nclient_id = "client"\nclient_secret = "{self.key}"\n'
        self.tokens.clear()

    def settings(self):
        return (f'token_endpoint = "{self.endpoint}/token"\nregion = "westeurope"\nplace = {{ subscription = "s", '
                'image = "a:b:c:latest", subnet = "/subnet", security_group = "/nsg", admin_key = "ssh-rsa AAAA" }\n')

    def plant(self, tags):
        self.groups['g-' + tags['coalition-grant']] = tags
        return Instance(self, 'g-' + tags['coalition-grant'], 'planted', tags)

    def route(self, r):
        calls = {'token': 'token', 'resourcegroups': 'list', 'publicIPAddresses': 'addresses', 'operation': 'operation',
                 'vm': r.command.lower() + '_vm'}
        return calls.get(r.parts[-1], r.command.lower() + '_group')

    def refuse(self, r, status, code, message=''):
        return Answer({'error': code if r.call == 'token' else {'code': code, 'message': message}, 'status': 'Failed'}, status,
                      {'Retry-After': '1'} if status == 429 else {})

    def token(self, r):
        require((r.form['client_id'], r.form['client_secret']) == ('client', self.key), 401, 'invalid_client')
        return self.new_token()

    def link(self, r, path):
        return (self.cloud.other_url if r.fault == 'other-host' else self.endpoint) + '/subscriptions/s/resourcegroups' + path

    def group(self, r):
        require(r.parts[3] in self.groups, 404, 'ResourceGroupNotFound')
        return r.parts[3]

    def instance(self, r):
        found = self.named(self.group(r))
        require(found, 404, 'ResourceNotFound')
        return found

    def put_group(self, r):
        if r.parts[3] not in self.groups:
            self.created[r.parts[3]] = time.time()
        self.groups.setdefault(r.parts[3], {}).update(json.loads(r.body)['tags'])
        return self.get_group(r)

    def get_group(self, r):
        return Answer({'name': self.group(r), 'tags': self.groups[self.group(r)]})

    def delete_group(self, r):
        if instance := self.named(self.group(r)):
            instance.end()
        del self.groups[self.group(r)]
        return Answer(status=202)

    def put_vm(self, r):
        vm, name = json.loads(r.body)['properties'], self.group(r)
        require(r.fault or time.time() >= self.created.get(name, 0) + self.cloud.lag, 404, 'ResourceGroupNotFound')
        script = base64.b64decode(vm['osProfile']['customData']).decode()
        made = self.named(name) or Instance(self, name, vm['hardwareProfile']['vmSize'], self.groups[name], script, r.fault)
        require(made.script == script, 409, 'PropertyChangeNotAllowed')
        return Answer({'name': 'vm'}, 201, {'Azure-AsyncOperation': self.link(r, f'/{name}/operation'), 'Retry-After': '1'})

    def operation(self, r):
        return Answer({'status': 'Succeeded' if self.instance(r).running else 'InProgress'})

    def get_vm(self, r):
        require(self.instance(r).visible, 404, 'ResourceNotFound')
        return Answer({'properties': {'provisioningState': 'Succeeded' if self.instance(r).running else 'Creating'}})

    def addresses(self, r):
        address = self.instance(r).address
        return Answer({'value': [{'properties': {'ipAddress': address} if address else {}}]})

    def list(self, r):
        tag, value = re.fullmatch(r"tagName eq '(.*)' and tagValue eq '(.*)'", r.query['$filter']).groups()
        found, token = page([{'name': name, 'tags': tags} for name, tags in self.groups.items() if tags.get(tag) == value],
                            r.query.get('$skiptoken'))
        more = {'nextLink': self.link(r, '?' + urlencode({**r.query, '$skiptoken': token}))} if token else {}
        return Answer({'value': found, **more})
