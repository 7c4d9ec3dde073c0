"""What the three APIs share: answers, refusals, instances, pages and bearer tokens."""
import json
import secrets
import time
from dataclasses import dataclass, field

from .machine import Machine

PAGE = 2


@dataclass
class Answer:
    body: object = ''  # a text, or a value for JSON
    status: int = 200
    headers: dict = field(default_factory=dict)

    def encoded(self):
        return (self.body if isinstance(self.body, str) else json.dumps(self.body)).encode()


class Refusal(Exception):
    """Its arguments are a status, the cloud's code, and perhaps its message."""


def require(condition, *refusal):
    if not condition:
        raise Refusal(*refusal)


def page(items, token):
    """A page, and the token of the next. Tokens have characters that need escaping."""
    first = int(token.removeprefix('a+b/&=')) if token else 0
    return items[first:first + PAGE], f'a+b/&={first + PAGE}' if first + PAGE < len(items) else ''


class Instance:
    """It appears `lag` seconds after it was made. Without a script it is only an entry in the lists."""

    def __init__(self, api, name, type_, tags, script=None, fault=None):
        require(script is None or '"ends":"process"' in script, 400, 'ThisCloudNeedsEndsProcess')
        self.api, self.name, self.type, self.tags, self.script = api, name, type_, tags, script
        self.created, self.ended, self.stuck = time.time(), None, fault == 'stuck'
        self.machine = Machine()
        self.address = None if fault == 'no-address' else self.machine.address
        if script is not None and fault not in ('stuck', 'no-address'):
            self.machine.boot(script, forwards=False)
        api.instances.append(self)

    @property
    def visible(self):
        return time.time() >= self.created + self.api.cloud.lag

    @property
    def running(self):
        return self.visible and not self.stuck and not self.ended

    def end(self):
        self.ended = self.ended or time.time()
        self.machine.halt()


class Api:
    """route() names a request's call, admit() checks its credentials, and the method of that name answers."""

    def __init__(self, cloud):
        self.cloud, self.instances, self.tokens = cloud, [], set()
        self.kind = type(self).__name__.lower()
        self.endpoint = f'{cloud.url}/{self.kind}'
        self.rotate()

    def alive(self):
        return [i for i in self.instances if not i.ended]

    def named(self, name):
        return next((i for i in self.alive() if i.name == name), None)

    def secret(self):
        self.cloud.secrets.append(secrets.token_urlsafe(30))
        return self.cloud.secrets[-1]

    def new_token(self):
        token = self.secret()
        self.tokens.add(token)
        return Answer({'access_token': token, 'token_type': 'Bearer', 'expires_in': 3599})

    def admit(self, r):
        require(r.call == 'token' or r.headers.get('Authorization') in {'Bearer ' + t for t in self.tokens}, 401, self.EXPIRED)
