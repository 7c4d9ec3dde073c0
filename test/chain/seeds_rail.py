"""Compute's rail: a payer and a provider, in the coin or a token, on today's contract or that of 0.3.0."""
import json
from pathlib import Path

from evm_bed import committed_bytecodes
from faulty_node import GWEI
from live_bed import ROOT, ask, checked
from rail_bed import WEI, Rail, due
from service_bed import Running, example
from tap import PATIENCE, free_port, until

JOB = Path(ROOT, 'organisms/compute/example.workload.toml')
DOLLARS, LOCKED = '2000.00', 2000 * 10**6
# In place of the sandbox, which needs root and sends no transactions. A workload runs until state.txt says otherwise.
RUNNER = '''read -r state <state.txt
echo '{"grant":null,"state":"'$state'","port":1,"meter":{"cpu_ns":0,"mib_ms":%d,"net_bytes":0},"why":"","mark":null}'
'''


def party(s, contract, name):
    made = contract.party(name, 'finality = "finalized"\npatience = "10m"')
    Path(made.file).write_text(Path(made.file).read_text().replace(s.chain.url, f'{s.node.url}/{name}'))
    Path(s.folder, f'{name}.account.toml').write_text(f'max_gas_price_gwei = {s.ceiling // GWEI}\nreplace_after = "1s"\n')
    return made


def settled(s, buyer, condition, what):
    """Waits until it holds in a final block. A command ends at its first receipt, so after a reorganisation the next one resends."""
    def holds():
        with s.node.lock:
            s.node.finalize()
            if condition():
                return True
        s.run('account', 'follow', 'buyer.account', '--rpc', f'{s.node.url}/buyer', path='buyer')
        s.run('compute', 'refund', '--rail', buyer.file, path='buyer')
    until(holds, what, 2 * PATIENCE)


def pay(s, buyer, *words):
    ran = s.run('compute', *words, '--rail', buyer.file, '--json', path='buyer')
    assert ran.status == 0, ran
    return ran.out and json.loads(ran.out)


def rail(s):
    """a payment is locked once, serves one request, and ends as earned or refunded"""
    token = s.random.random() < 0.4 and s.chain.deploy(committed_bytecodes(f'{ROOT}/harness/tokens.inc')['STRICT_TOKEN'])
    contract = Rail(s.chain, s.folder, *(('--units', '1', '--token', token) if token else ()))
    if s.random.random() < 0.3:
        contract.use_released_code()
    buyer, seller = party(s, contract, 'buyer'), party(s, contract, 'seller')
    if token:
        s.chain.transact(token, 'set(address,uint256)', buyer.address, 3 * LOCKED)
        s.repeatable.add('approve(address,uint256)')
    up = s.enter_context(Running(s.folder, example(s.folder, 'compute')))
    state = Path(s.folder, 'state.txt')
    state.write_text('running\n')
    Path(s.folder, 'runner').write_text(RUNNER % s.random.choice((0, 5000, 5000)))
    port = next(port for port in iter(free_port, None) if port < 65535 - 256)  # logins would take those above it
    s.node.begin()
    s.daemon('compute', 'provide', up.file, '--key', up.key, '--cpu', 2000, '--ram', 1024, '--core-hour', DOLLARS,
             '--port', port, '--runner', 'sh runner', '--rail', seller.file, path='seller')

    payment = ('--pay', DOLLARS) if s.random.random() < 0.7 else ('--settlement', pay(s, buyer, 'pay', DOLLARS)['settlement'])
    grant = pay(s, buyer, 'request', up.file, '--workload', JOB, '--for', '1h', '--wait', '10m', *payment)['grant']['request_id']
    request, = until(lambda: checked('compute', 'list', up.file, 'requests', '--json'), 'the request').splitlines()
    paid = json.loads(request)['settlement']
    state.write_text('ended\n')
    settled(s, buyer, lambda: contract.payment(paid).grant == int(grant, 16), 'the award')
    until(lambda: contract.payment(paid).claimed, 'the claim', 2 * PATIENCE)
    pay(s, buyer, 'refund')
    settled(s, buyer, lambda: contract.payment(paid).held == 0, 'the refund')

    s.node.calm()
    job = until(lambda: ask('compute', 'show', up.file, grant), 'the job')
    earned = due(job) if any(job['used'].values()) else 0
    refund, = s.succeeded('refund(bytes32)')
    assert s.chain.call(contract.contract, 'count(address)', buyer.address) == [1]
    assert (contract.earned(seller), int(refund['logs'][0]['data'], 16)) == (earned, LOCKED - earned)
    claim, = s.succeeded('claim(bytes32,bytes32,uint64)')
    assert int(claim['gasUsed'], 16) * int(claim['effectiveGasPrice'], 16) <= max(500000 * GWEI, earned * WEI)


def transfer(s):
    """a transfer is paid once however often it is sent, and its payee finds and claims it"""
    contract = Rail(s.chain, s.folder)
    buyer, seller = party(s, contract, 'buyer'), party(s, contract, 'seller')
    s.node.begin()

    def as_seller(*words):
        ran = s.run('compute', *words, '--rail', seller.file, '--json', path='seller')
        return json.loads(ran.out) if ran.status == 0 else {}

    paid, = {pay(s, buyer, 'send', DOLLARS, '--to', seller.address, '--reference', 'order')['settlement'] for _ in range(2)}
    settled(s, buyer, lambda: contract.payment(paid).grant, 'the award')
    award, = until(lambda: as_seller('incoming').get('awards'), 'the award in the logs', 2 * PATIENCE)
    until(lambda: as_seller('claim', award['settlement'], DOLLARS, '--reference', 'order').get('confirmed'), 'the claim', 2 * PATIENCE)
    s.node.calm()
    assert s.chain.call(contract.contract, 'count(address)', buyer.address) == [1] and contract.earned(seller) == LOCKED


SCENARIOS = [rail, transfer]
