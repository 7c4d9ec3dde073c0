"""What a scraper can rely on at a node's HTTP endpoints. COMMIT.endpoints.json has it for each release."""
import json
import re
import socket
import urllib.request
from pathlib import Path

from tap import PATIENCE, Unanswered

RELEASES = sorted(Path(__file__).parent.glob('*.endpoints.json'))


def keys(value, path):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from keys(inner, f'{path}.{key}')
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, path + '[]')
    elif value is not None:
        yield f'{path} {type(value).__name__}'


def series(text):
    """Each metric's type, and each sample's name with the names of its labels."""
    yield from re.findall(r'^# TYPE (.*)', text, re.M)
    for name, labels in re.findall(r'^(\w+){(.*)} ', text, re.M):
        yield name + '{' + ','.join(re.findall(r'(\w+)="', labels)) + '}'


def offered(urls):
    """By these ready nodes together, since only a leader has some of it."""
    readers = {'livez': str.splitlines, 'readyz': str.splitlines, 'metrics': series,
               'status': lambda text: keys(json.loads(text), '')}
    opener, facts = urllib.request.build_opener(urllib.request.ProxyHandler({})), set()
    for url in urls:
        for path, read in readers.items():
            with opener.open(url + path, timeout=PATIENCE) as answer:
                facts |= {f'/{path} {fact}' for fact in (answer.headers['Content-Type'], *read(answer.read().decode()))}
    return facts


def check_served(release, urls, address):
    """For until(): true when these nodes serve all that the release did. One of them listens for peers at `address`."""
    with socket.create_connection(tuple(address.split(':')), PATIENCE) as stranger:
        stranger.sendall(b'no TLS\n')  # the series of refused connections begins with the first one
    if lacking := set(json.loads(release.read_text())) - offered(urls):
        raise Unanswered(sorted(lacking))
    return True
