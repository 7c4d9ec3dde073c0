"""`coalition agent page` of a member of a real society."""
import contextlib
import http.client
import json
import subprocess
from urllib.parse import urlsplit

from program import PROGRAM
from tap import PATIENCE

TOOLS = 'post_task', 'update_task', 'take_task', 'finish_task', 'review_task', 'say', 'mail', 'hold', 'attach', 'fetch'


def mandate(*confirmed):
    """Allows every tool; those named need confirmation."""
    return 'folders = ["outbox"]\n[may]\n' + ''.join(f'{t} = "{"confirm " * (t in confirmed)}9999/h"\n' for t in TOOLS)


def join_alice_and(team, *guests):
    team.ask('agent', 'join', '--no-offline', '--no-keep-tasks', 'team', '--name', 'alice')
    for name in guests:
        team.join(name)
    for name in 'alice', *guests:
        (team.folder / name / 'mandate.toml').write_text(mandate())
        team.stack.callback(team.does, 'agent', 'stop', name)


class Page:
    """It runs until the team ends."""

    def __init__(self, team, name, *options):
        self.process = team.stack.enter_context(subprocess.Popen(
            [PROGRAM, 'agent', 'page', name, '--json', *options], cwd=team.folder, stdout=subprocess.PIPE))
        team.stack.callback(self.process.terminate)
        self.url = json.loads(self.process.stdout.readline())['url']
        _, self.host, self.path, *_ = urlsplit(self.url)
        self.origin = f'http://{self.host}'

    def request(self, method, path, body=None, **headers):
        with contextlib.closing(http.client.HTTPConnection(self.host, timeout=PATIENCE)) as c:
            c.request(method, path, body, headers)
            answer = c.getresponse()
            return answer.status, answer.headers, answer.read()

    def call(self, tool, **arguments):
        status, _, body = self.request('POST', self.path + tool, json.dumps(arguments), Origin=self.origin)
        assert status == 200, (status, body)
        return json.loads(body)
