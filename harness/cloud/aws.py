"""EC2's Query API."""
import base64
import calendar
import hashlib
import hmac
import re
import secrets
import time
from xml.sax.saxutils import escape

from .common import Answer, Api, Instance, page, require

REGION = 'eu-central-1'
TOLERATED_SECONDS = 900


def xml(**elements):
    return ''.join(f'<{name}>{content}</{name}>\n' for name, content in elements.items() if content is not None)


def numbered(form, pattern):
    return [form[pattern % n] for n in range(1, 10) if pattern % n in form]


def tags_of(form, prefix):
    return dict(zip(numbered(form, prefix + 'Tag.%d.Key'), numbered(form, prefix + 'Tag.%d.Value')))


def state(i):
    return 'terminated' if i.ended else 'running' if i.running else 'pending'


def described(i):
    tags = ''.join(xml(item=xml(key=k, value=v)) for k, v in i.tags.items())
    return xml(instancesSet=xml(item='<groupSet/>' + xml(
        networkInterfaceSet=xml(item=xml(attachment=xml(instanceId='i-nested'))), instanceId=i.name,
        instanceState=xml(code=0, name=state(i)), launchTime=time.strftime('%Y-%m-%dT%H:%M:%S.000Z', time.gmtime(i.created)),
        ipAddress=i.address if i.running else None, tagSet=tags)))


def response(r, content):
    return Answer(f'<?xml version="1.0"?>\n<{r.call}Response xmlns="urn:ec2/2016-11-15/">{content}</{r.call}Response>')


class Aws(Api):
    def __init__(self, cloud):
        super().__init__(cloud)
        self.runs = {}  # ClientToken: (parameters, instance)

    def rotate(self):
        self.key, self.session = self.secret(), self.secret()
        self.login = f'access_key_id = "AKID"\nsecret_access_key = "{self.key}"\nsession_token = "{self.session}"\n'

    def settings(self):
        return f'region = "{REGION}"\nplace = {{ image = "ami-1", subnet = "subnet-1", security_group = "sg-1" }}\n'

    def plant(self, tags):
        return Instance(self, 'i-' + secrets.token_hex(8), 'planted', tags)

    def route(self, r):
        return r.form['Action']

    def refuse(self, r, status, code, message=''):
        """As EC2 does, it quotes what it was sent."""
        return Answer(xml(Response=xml(Errors=xml(Error=xml(Code=code, Message=escape(f'{message} {r.headers} {r.form}'))))), status)

    def admit(self, r):
        date = r.headers.get('X-Amz-Date', '')
        scope = f'{date[:8]}/{REGION}/ec2/aws4_request'
        claim = re.fullmatch(rf'AWS4-HMAC-SHA256 Credential=AKID/{scope}, SignedHeaders=(\S+), Signature=(\w+)',
                             r.headers.get('Authorization', ''))
        session = r.headers.get('X-Amz-Security-Token')
        require(claim and session in self.cloud.secrets, 401, 'AuthFailure')
        require(session == self.session, 400, 'RequestExpired', 'Request has expired.')
        signed = ''.join(f'{name}:{r.headers[name]}\n' for name in sorted(claim[1].split(';')))
        request = f'{r.command}\n{r.path}\n\n{signed}\n{claim[1]}\n{hashlib.sha256(r.body).hexdigest()}'
        mac = b'AWS4' + self.key.encode()
        for part in *scope.split('/'), f'AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}':
            mac = hmac.digest(mac, part.encode(), 'sha256')
        require(mac.hex() == claim[2] and 'host:' in signed, 403, 'SignatureDoesNotMatch')
        sent = calendar.timegm(time.strptime(date, '%Y%m%dT%H%M%SZ'))
        require(abs(sent - self.cloud.now()) < TOLERATED_SECONDS, 400, 'RequestExpired')

    def known(self, name):
        found = [i for i in self.instances if i.name == name and i.visible]
        require(found, 400, 'InvalidInstanceID.NotFound')
        return found

    def RunInstances(self, r):
        token = r.form['ClientToken']
        if token not in self.runs:
            self.runs[token] = r.form, Instance(self, 'i-' + secrets.token_hex(8), r.form['InstanceType'],
                                                tags_of(r.form, 'TagSpecification.1.'),
                                                base64.b64decode(r.form['UserData']).decode(), r.fault)
        require(self.runs[token][0] == r.form, 400, 'IdempotentParameterMismatch')
        return response(r, described(self.runs[token][1]))

    def attribute(self, i, name):
        if name == 'client-token':
            return next((token for token, (_, made) in self.runs.items() if made is i), None)
        return state(i) if name == 'instance-state-name' else i.tags.get(name.removeprefix('tag:'))

    def DescribeInstances(self, r):
        found = self.known(r.form['InstanceId.1']) if 'InstanceId.1' in r.form else [i for i in self.instances if i.visible]
        for n, name in enumerate(numbered(r.form, 'Filter.%d.Name'), 1):
            found = [i for i in found if self.attribute(i, name) in numbered(r.form, f'Filter.{n}.Value.%d')]
        found, token = page(found, r.form.get('NextToken'))
        return response(r, xml(reservationSet=''.join(xml(item=described(i)) for i in found), nextToken=escape(token) or None))

    def CreateTags(self, r):
        self.known(r.form['ResourceId.1'])[0].tags.update(tags_of(r.form, ''))
        return response(r, '<return>true</return>')

    def TerminateInstances(self, r):
        self.known(r.form['InstanceId.1'])[0].end()
        return response(r, xml(instancesSet=xml(item=xml(instanceId=r.form['InstanceId.1']))))
