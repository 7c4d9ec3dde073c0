"""`coalition gateway`, and a client of its routes."""
import http.client
import json
import subprocess
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from live_bed import PROGRAM
from tap import PATIENCE


class Watch:
    """An event stream. `id` is that of the last event that was taken, and `size` counts their bytes."""

    def __init__(self, gateway: 'Gateway', path: str, last: str = '') -> None:
        self.gateway, self.path, self.id, self.size = gateway, path, last, 0
        self.connect()

    def connect(self) -> None:
        self.response = self.gateway.open(self.path, headers={'Last-Event-ID': self.id})
        assert self.response.status == 200, self.response.read()

    def resume(self) -> None:
        self.response.close()
        self.connect()

    def take(self) -> tuple[str, Any]:
        fields: dict[str, str] = {}
        while (line := self.response.readline().decode()) != '\n' or 'event' not in fields:
            assert line, 'the stream ended'
            assert not (line[0] == ':' and self.is_overdue(fields)), f'no event came from {self.path}'
            self.size += len(line)
            name, _, fields[name] = line.rstrip('\n').partition(': ')
        self.id = fields['id']
        return fields['event'], json.loads(fields['data'])

    @staticmethod
    def is_overdue(fields: dict[str, str]) -> bool:
        """Comments keep the socket from timing out; one comes every 15 s."""
        fields['comments'] = fields.get('comments', '') + ':'
        return 15 * len(fields['comments']) >= PATIENCE

    def change(self) -> tuple[str, Any]:
        return next(event for event in iter(self.take, None) if event[0] not in ('synced', 'unavailable'))

    def until(self, kind: str = 'synced') -> list[tuple[str, Any]]:
        """The changes before the next event of that kind."""
        events = []
        while (event := self.take())[0] != kind:
            events.append(event)
        return [event for event in events if event[0] not in ('synced', 'unavailable')]


class Gateway:
    def __init__(self, *words: str) -> None:
        self.words = words

    def __enter__(self) -> 'Gateway':
        self.process = subprocess.Popen([PROGRAM, 'gateway', *self.words, '--listen', '127.0.0.1:0', '--json'],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        self.said = json.loads(self.process.stdout.readline())
        self.token = Path(self.said['token_file']).read_text(encoding='utf-8').strip()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.communicate(timeout=PATIENCE)
        assert self.process.returncode == 0, self.process.returncode

    def crash_and_restart(self) -> None:
        self.process.kill()
        self.process.communicate()
        self.__enter__()

    def open(self, path: str, body: bytes | None = None, headers: dict[str, str] | None = None, method: str = '') -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(self.said['url'].removeprefix('http://'), timeout=2 * PATIENCE)
        connection.request(method or ('GET' if body is None else 'POST'), path if path[0] == '/' else '/v1/birds/' + path, body,
                           {'Authorization': f'Bearer {self.token}', 'Connection': 'close', **(headers or {})})
        return connection.getresponse()

    def ask(self, path: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> tuple[int, Any]:
        """The status, and the answer or the error's code."""
        with self.open(path, body, headers) as response:
            answer = json.load(response)
            self.error = answer.get('error')
            return response.status, answer['error']['code'] if 'error' in answer else answer

    def get(self, path: str, **query: object) -> Any:
        status, answer = self.ask(f'{path}?{urlencode(query)}')
        assert status == 200, (path, query, status, self.error)
        return answer

    def call(self, operation: str, **arguments: object) -> Any:
        status, answer = self.ask(f'calls/{operation}', json.dumps(arguments).encode())
        assert status == 200, (operation, status, self.error)
        return answer['answer']

    def entries(self, name: str, **query: object) -> list[tuple[Any, Any]]:
        pages = [self.get(f'maps/{name}', **query)]
        while 'next' in pages[-1]:
            pages.append(self.get(f'maps/{name}', after=pages[-1]['next'], **query))
        return [(entry['key'], entry['value']) for page in pages for entry in page['entries']]
