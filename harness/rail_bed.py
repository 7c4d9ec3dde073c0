"""Compute's payment rail on a chain of evm_bed.py."""
from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from evm_bed import Chain, committed_bytecodes
from live_bed import PROGRAM, ROOT, ask, checked

WEI = 10**9  # of a micro-dollar
SPEND = '[spend]\nper_act = "1.00"\nper_day = "100.00"\nconfirm_over = "1.00"\n'
# In place of the sandbox, which needs root and sends no transactions. A workload runs until a file has its grant's name.
RUNNER = '''[ -e "$4" ] && state=ended || state=running
echo '{"grant":null,"state":"'$state'","port":1,"meter":{"cpu_ns":0,"mib_ms":5000,"net_bytes":0},"why":"","mark":null}'
'''


class Payment(NamedTuple):
    payer: int
    held: int
    deadline: int
    grant: int
    payee: int
    price: int
    claimed: int


class Party(NamedTuple):
    file: str  # its rail file
    address: str


class Rail:
    """A new contract. The options are those of `compute rail`."""

    def __init__(self, chain: Chain, folder: str | Path, *options: str) -> None:
        self.chain, self.folder = chain, Path(folder)
        account, _ = chain.account(folder, f'deployer-{len(list(self.folder.glob("deployer-*")))}')
        self.text: str = checked('compute', 'rail', '--rpc', chain.url, '--account', account, *(options or ('--units', str(WEI))))
        self.text = self.text.replace(account, 'ACCOUNT').strip()
        self.contract = self.text.split('contract = "')[1].partition('"')[0]

    @classmethod
    def with_token(cls, chain: Chain, folder: str | Path) -> Rail:
        """In a new dollar token, so that balances do not include gas."""
        token = chain.deploy(committed_bytecodes(Path(ROOT, 'harness/tokens.inc'))['TOKEN'], 6, 0, 0)
        return cls(chain, folder, '--units', '1', '--token', token)

    def token(self) -> str:
        return f'0x{self.chain.call(self.contract, "token()")[0]:040x}'

    def fund(self, party: Party, microusd: int) -> Party:
        self.chain.transact(self.token(), 'set(address,uint256)', party.address, microusd)
        return party

    def balance(self, party: Party) -> int:
        """In the token."""
        return int(self.chain.call(self.token(), 'balanceOf(address)', party.address)[0])

    def equip(self, home: str | Path, microusd: int = 0) -> Party:
        """Gives an agent a wallet with gas money. To pay, its mandate needs `pay` and SPEND."""
        _, address = self.chain.account(home, 'wallet')
        file = Path(home, 'rail.toml')
        file.write_text(self.text.replace('ACCOUNT', 'wallet.account') + '\n', encoding='utf-8')
        return self.fund(Party(str(file), address), microusd)

    def use_released_code(self) -> None:
        """Later parties use a contract with the same money, as 0.3.0 deployed it."""
        code = committed_bytecodes(Path(ROOT, 'organisms/compute/test/rail-0.3.0.inc'))['COMPUTE_RAIL']
        old = self.chain.deploy(code, *(self.chain.call(self.contract, view)[0] for view in ('token()', 'units()')))
        self.text, self.contract = self.text.replace(self.contract, old), old

    def party(self, name: str, more: str = '') -> Party:
        """A funded account with a rail file that has these further lines."""
        _, address = self.chain.account(self.folder, name)
        file = self.folder / f'{name}.rail.toml'
        file.write_text(f'{self.text.replace("ACCOUNT", name + ".account")}\n{more}\n', encoding='utf-8')
        return Party(str(file), address)

    @contextlib.contextmanager
    def providing(self, payee: Party, coalition: str) -> Iterator[Callable[[str], None]]:
        """Runs a provider at 2 cents a core-hour, without a sandbox. Yields a function that ends a grant's workload."""
        (self.folder / 'runner').write_text(RUNNER)
        checked('key', 'new', str(self.folder / 'provider.key'))
        with subprocess.Popen([PROGRAM, 'compute', 'provide', coalition, '--key', 'provider.key', '--cpu', '2000', '--ram', '1024', '--core-hour', '0.02',
                               '--runner', 'sh runner', '--rail', payee.file], cwd=self.folder, stdout=subprocess.DEVNULL) as process:
            try:
                yield lambda grant: (self.folder / grant).touch()
            finally:
                process.kill()

    def pay(self, payer: Party, dollars: str) -> str:
        return str(ask('compute', 'pay', dollars, '--rail', payer.file)['settlement'])

    def last(self, payer: Party) -> str:
        """The settlement of the payer's newest payment."""
        topics = [self.chain.rpc('web3_sha3', '0x' + b'Locked(bytes32,address,uint64)'.hex()), None, f'0x{int(payer.address, 16):064x}']
        return str(self.chain.rpc('eth_getLogs', {'address': self.contract, 'fromBlock': '0x0', 'topics': topics})[-1]['topics'][1][2:])

    def payment(self, settlement: str) -> Payment:
        return Payment(*self.chain.call(self.contract, 'payments(bytes32)', settlement))

    def earned(self, payee: Party) -> int:
        return int(self.chain.call(self.contract, 'earned(address)', payee.address)[0])

    def send(self, sender: Party, signature: str, *args: str | int) -> Any:
        """Calls the contract as a party that does not use our commands. Raises RpcError with the contract's reason."""
        self.chain.call(self.contract, signature, *args, sender=sender.address)
        self.chain.rpc('anvil_impersonateAccount', sender.address)
        return self.chain.send(**{'from': sender.address}, to=self.contract, data=self.chain.calldata(signature, *args))


def due(job: dict[str, Any]) -> int:
    """What a closed job of `compute show` costs."""
    return int(-(-job['cost_microusd'] * (job['logged_to'] - job['valid_from']) // (job['valid_to'] - job['valid_from'])))
