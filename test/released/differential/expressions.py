"""The vocabulary of Python clients. In an expression K is a key, V a text, N a small number and U a text that is used once."""
import re

from .clients import OTHER, PROGRAM, SURFACES, WAYS_TO_RUN
from .steps import Caller, Step

SAME_COLLECTION = 0.6
VALUES = {'K': ('ann', 'bob', 'cy'), 'V': ('open', 'done', 'zwei Wörter'), 'N': (0, 1, 2, 30)}

# These make no blocking call. Each group has the first release with its names.
READS = {(0, 5): (
    'stock[K]', 'stock.get(K, N)', 'K in stock', 'len(stock)', 'sorted(stock.items())', 'sum(stock.values())', 'stock.version', 'stock.online',
    '{key: stock[key] for key in sorted(stock)}', 'V in tags', 'sorted(tags)', 'lines[N]', 'lines[-1]', 'list(lines)', 'leader.get()', 'seed.get(N)',
    'jobs.min()', 'jobs.at(N)', 'jobs.priority(K)', 'list(jobs)', 'balances[K]', 'sum(balances.values())', 'sorted(balances.items())',
    '(stock.version, balances.version, lines.version, tags.version, jobs.version, leader.version)', 'stock[N]', 'lines[K]',
    'list(prices.items())', 'prices.get(K)',
)}
WRITES = {(0, 5): (
    'stock.insert(K, N)', 'stock.extend({K: N, K: N})', 'stock.__setitem__(K, N)', 'stock.remove(K)', 'stock.compare_exchange(K, N, N)',
    'stock.compare_exchange(K, None, N)', 'stock.clear()', 'tags.add(V, V)', 'tags.remove(V)', 'leader.write(V)', 'leader.compare_exchange(V, V)',
    'leader.clear()', 'seed.write(N)', 'lines.push_back(V, V)', 'lines.push_front(V)', 'lines.insert(N, V)', 'lines.set(N, V)', 'lines.swap(N, N)',
    'lines.pop_back()', 'lines.truncate(N)', 'jobs.insert(N, K, V)', 'jobs.update_priority(K, N)', 'jobs.update_value(K, V)', 'jobs.remove(K)',
    'jobs.remove_range(N)', 'bank.call("deposit", name=K, amount=N)', 'bank.call("deposit", {"name": K, "amount": N})',
    'bank.call("transfer", source=K, target=K, amount=N)',
    'Transaction(store).if_absent(stock, K).then(stock).insert(K, N).then(lines).push_back(V).otherwise(stock).get(K).commit()',
    'Transaction(store).if_value(stock, K, "!=", N).then(stock).remove(K).then(log).append(V).otherwise(leader).write(V).commit()',
    'Transaction(store).if_version(stock, K, ">", N).if_count(tags, "<", N).then(tags).add(V).otherwise(jobs).get(K).commit()',
    'Transaction(store).then(stock).insert(K, N).then(seed).write(N).then(lines).set(N, V).commit()',
    'prices.insert(K, N)', 'prices.extend({K: N, K: N})', 'prices.remove(K)',
)}
LOOKUPS = {(0, 5): (
    'read(stock, K)', 'read(leader)', 'lookup(store, stock.surface, K)', 'check_proof(prove(store, "stock", K), "store.toml").value',
    'bank.call("accounts")', '[call["name"] for call in bank.calls()]', 'read_log_to(U)', 'write_under_lease(K, N)', 'try_lock(K)', 'first_change(K)',
    'lease_info(store, 999)', 'stock.wait(999, 0.05)', 'when.online(stock).wait(10)',
    'read_range(store, "prices", start=K, limit=N).entries', 'list(scan(store, "prices", reverse=True))', 'read_range(store, "stock")',
)}
MISTAKES = {(0, 5): (
    'stock.insert(K, V)', 'stock.insert(K, -1)', 'stock.__delitem__("nobody")', 'seed.clear()', 'store.open("missing")', 'use_closed("stock")',
    'bank.call("missing")', 'bank.call("deposit", name=K)', 'bank.call("deposit", name=N, amount=V)', 'bank.execute(b"\\xff")',
    'balances.insert(K, N)', 'Transaction(store).then(balances)', 'Transaction(store).if_count(tags, "=", N)', 'Transaction(store).then(tags).swap',
    'agent.bind_file("missing.toml")', 'agent.bind_file("store.toml", expect=64 * "0")', 'check_proof(b"no proof", "store.toml")', 'agent.run(V)',
)}


def collections_in(expression):
    return set(re.findall(r'\w+', expression.replace('bank', 'balances'))) & {*SURFACES, 'balances'}


def step_of(m, name, who, groups):
    """The two programs often work on the same collection."""
    patterns = [pattern for since, patterns in groups.items() if since <= m.version for pattern in patterns]
    recent = set().union(*(collections_in(*step.words) for step in m.steps('write', 'write meanwhile')[-1:]))
    pattern = m.pick(*m.rng.random() < SAME_COLLECTION and [pattern for pattern in patterns if collections_in(pattern) & recent] or patterns)
    text = re.sub(r'\b[KVNU]\b', lambda found: repr(m.fresh('item ') if found[0] == 'U' else m.pick(*VALUES[found[0]])), pattern)
    return Step('python', name, Caller(who, 'python'), words=(text,))


def choices(m):
    """Most programs run their loop in one way."""
    yield 'read', 7, lambda: step_of(m, 'read', PROGRAM, READS)
    yield 'write meanwhile', 5, lambda: step_of(m, 'write meanwhile', OTHER, WRITES)
    for name, weight, groups in ('write', 2, WRITES), ('look up', 1.5, LOOKUPS), ('mistake', 1, MISTAKES):
        yield name, weight, lambda name=name, groups=groups: step_of(m, name, PROGRAM, groups)
    yield 'loop', 2, lambda: Step('python', m.habit('loop', *WAYS_TO_RUN), Caller(PROGRAM, 'python'))
