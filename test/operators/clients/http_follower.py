"""Prints a stream's items from `coalition gateway`, with the standard library alone: http_follower.py ROLE."""
import http.client
import json
import select
import sys
import urllib.request
from pathlib import Path

URL = f'http://127.0.0.1:7790/v1/{sys.argv[1]}/streams/names/watch'


def follow(headers: dict[str, str]) -> None:
    """Keeps the position in `headers`."""
    headers['Authorization'] = 'Bearer ' + Path('coalition-gateway/token').read_text().strip()
    event: dict[str, str] = {}
    with urllib.request.urlopen(urllib.request.Request(URL, headers=headers)) as lines:
        for line in lines:
            if line != b'\n':
                field, _, value = line.decode().partition(':')
                event[field] = value.strip()
                continue
            if event.get('event') == 'item':
                print(json.loads(event['data'])['value'], flush=True)
            elif event.get('event') == 'unavailable':
                print('#', event['data'], flush=True)
            elif event.get('event', 'synced') != 'synced':
                print(event, flush=True)
            if 'id' in event:
                headers['Last-Event-ID'] = event['id']
            event = {}


position: dict[str, str] = {}
while True:
    try:
        follow(position)
    except (OSError, http.client.HTTPException) as error:
        print('#', error, flush=True)
    select.select([], [], [], 1)  # time.sleep() would give the kernel a deadline of the shifted clock
