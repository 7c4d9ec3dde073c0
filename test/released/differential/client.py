"""A user's Python program: client.py KEY PATIENCE. It evaluates each line of its input, and prints the result as JSON.

It runs under each release's own package, and uses only public names. Between two lines it makes no call.
"""
import dataclasses
import json
import select
import sys
import time

import coalition

PATIENCE = int(sys.argv[2])
agent = coalition.Agent(key=coalition.read_key(sys.argv[1]))
store, bank = (agent.bind_file(file).wait(PATIENCE) for file in ('store.toml', 'site'))
copies = {name: store.open(name, PATIENCE) for name in store.surfaces}
log, balances = copies.pop('log'), bank.open('balances', PATIENCE)


def turn():
    seconds = agent.poll()
    select.select([agent.fileno()], [], [], 0.01 if seconds is None else min(seconds, 0.01))
    agent.poll()


def catch_up(how, versions, amounts):
    """Runs the loop in one of the three ways, until the copies are what the committees have."""
    advance = {'run': lambda *_: agent.run(0.01), 'poll': lambda *_: turn(), 'wait': lambda copy, version: copy.wait(version, PATIENCE)}[how]
    advance(balances, 0)
    for name, version in versions.items():
        while copies[name].version < version:
            advance(copies[name], version)
    while True:
        version = balances.version
        if dict(balances.items()) == amounts:
            return
        advance(balances, version + 1)


def newest():
    """The arguments for catch_up(). It asks the committees, and so does not rely on when a copy changes."""
    while True:
        transaction, versions = coalition.Transaction(store), {name: copy.version for name, copy in copies.items()}
        for name, version in versions.items():
            transaction.if_surface_version(copies[name], '==', version)
        if transaction.then(copies['stock']).get('').commit(PATIENCE):
            return versions, {row['name']: row['amount'] for row in bank.call('accounts', timeout=PATIENCE)}
        agent.run(0.01)


def contents():
    versions, amounts = newest()
    return {'versions': versions, 'balances': amounts, 'stock': dict(copies['stock'].items()), 'tags': sorted(copies['tags']),
            'lines': list(copies['lines']), 'jobs': list(copies['jobs']), 'leader': copies['leader'].get(), 'seed': copies['seed'].get()}


def read_log_to(last):
    coalition.Transaction(store).then(log).append(last).commit(PATIENCE)
    items = [log.next(PATIENCE)]
    while items[-1].value != last:
        items.append(log.next(PATIENCE))
    return [(item.value, item.lost) for item in items]


def write_under_lease(key, value):
    with coalition.Lease(store, 600, timeout=PATIENCE) as lease:
        copies['stock'].insert(key, value, lease=lease)
        return lease.held, lease.info().entries, coalition.read(copies['stock'], key).lease == lease.id


def try_lock(key):
    lock = coalition.Lock(copies['stock'], key, 1, ttl=600)
    try:
        return lock.acquire(0), lock.held
    finally:
        lock.release()


def first_change(key):
    with coalition.Watch(store, 'stock', key, timeout=PATIENCE) as watch:
        return watch.next(0.05)


def use_closed(name):
    (copy := store.open(name, PATIENCE)).close()
    return len(copy)


def plain(value):
    """JSON that keeps the types apart."""
    if dataclasses.is_dataclass(value):
        return {'class': type(value).__name__} | {field.name: plain(getattr(value, field.name)) for field in dataclasses.fields(value)}
    if isinstance(value, dict):
        return {key: plain(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [plain(inner) for inner in value]
    if isinstance(value, tuple):
        return {'tuple': plain(list(value))}
    return {'bytes': len(value)} if isinstance(value, bytes) else value


names = vars(coalition) | globals() | copies | {'sleep': time.sleep}
for line in sys.stdin:
    try:
        result = {'value': plain(eval(line, names))}
    except Exception as error:  # a later release may raise a subclass, so each class that catches it is a key
        result = {'raises': {base.__name__: True for base in type(error).__mro__[:-3] or [Exception]}, 'rule': getattr(error, 'rule', None)}
        print(line, repr(error), file=sys.stderr)
    print(json.dumps(result), flush=True)
agent.close()
