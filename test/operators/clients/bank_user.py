"""Like bank_user.mjs, through the user's own `coalition gateway` and with the standard library alone: bank_user.py PORT FOLDER."""
import json
import sys
import urllib.error
import urllib.request
import uuid
from pathlib import Path
from typing import Any

URL = f'http://127.0.0.1:{sys.argv[1]}/v1/bank'
AUTHORIZATION = {'Authorization': 'Bearer ' + Path(sys.argv[2], 'token').read_text().strip()}
PATHS = {'get': '/maps/{map}/entry/{key}', 'range': '/maps/{map}', 'watch': '/maps/{map}/watch', 'history': '/history'}


def http(method: str, path: str, body: Any = None, key: str = '') -> Any:
    headers = AUTHORIZATION | ({'Idempotency-Key': key} if key else {})
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(URL + path, data, headers, method=method)) as response:
            if response.headers.get_content_type() != 'text/event-stream':
                return json.load(response)
            event = dict(line.decode().strip().partition(': ')[::2] for line in iter(response.readline, b'\n'))
            return {'error': json.loads(event['data'])} if event['event'] == 'unavailable' else event
    except urllib.error.HTTPError as response:
        reply = json.load(response)
        reply['error']['can_retry'] = response.status == 504
        return reply


def read_in_transaction(path: str) -> Any:
    begun = http('POST', '/transactions')
    if 'error' in begun:
        return begun
    reply = http('GET', f'{path}?transaction={begun["transaction"]}')
    http('DELETE', f'/transactions/{begun["transaction"]}')
    return reply


for text in sys.stdin:
    request = json.loads(text)
    if request['operation'] == 'call':
        last_call = f'/calls/{request["name"]}', request['args'], str(uuid.uuid4())
    if request['operation'] in ('call', 'retry'):
        result = http('POST', *last_call)
        result['value'] = result.pop('answer', None)
    elif request['operation'] == 'read':
        result = read_in_transaction(PATHS['get'].format(**request))
    else:
        result = http('GET', PATHS[request['operation']].format(**request))
    print(json.dumps(result), flush=True)
