"""Four validators of CometBFT with its in-memory kvstore, which `tools/outside install cometbft` builds."""
import dataclasses
import json
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

import far_servers
from harness import Bench, Figures, Skip, measure
from peers import OUTSIDE
from servers import Servers, wait_for
from wan import Wan

PROGRAM = OUTSIDE / 'cometbft' / 'bin' / 'cometbft'
VALIDATORS = 4
P2P_PORT, RPC_PORT = 26656, 26657

# Whatever a write does not need is off. Its log and its blocks are still synced.
LEAN = {'proxy_app': 'kvstore', 'log_level': 'error', 'tx_index.indexer': 'null', 'storage.discard_abci_responses': True,
        'mempool.recheck': False, 'p2p.pex': False, 'p2p.flush_throttle_timeout': '0s', 'p2p.send_rate': 1 << 30,
        'p2p.recv_rate': 1 << 30, 'p2p.max_packet_msg_payload_size': 1 << 16,
        'rpc.experimental_subscription_buffer_size': 4096, 'rpc.experimental_websocket_write_buffer_size': 4096}


def configure(file: Path, settings: Mapping[str, object]) -> None:
    """Replaces the values of keys, given as TABLE.KEY. CometBFT would ignore a misspelt one."""
    text = file.read_text()
    for name, value in settings.items():
        table, _, key = name.rpartition('.')
        line = re.compile(rf'^{key} = .*', re.M).search(text, text.index(f'\n[{table}]') if table else 0)
        if not line:
            raise RuntimeError(f'{file} has no {name}')
        text = f'{text[:line.start()]}{key} = {json.dumps(value)}{text[line.end():]}'
    file.write_text(text)


class CometBft(Servers):
    """Validators and clients share a network namespace that has only loopback. `timeouts_ms` are keys of [consensus]."""

    net = '127.0.0'  # validator i has the address i + 1 in it

    def __init__(self, bench: Bench, gossip_ms: float, commit_ms: float, **timeouts_ms: float) -> None:
        super().__init__(bench)
        times = {'peer_gossip_sleep_duration': gossip_ms, 'timeout_commit': commit_ms, **timeouts_ms}
        self.tuning = {f'consensus.{key}': f'{ms}ms' for key, ms in times.items()}

    def isolate(self) -> list[list[str]]:
        """What goes before a command of each validator, and then of the client."""
        holder = subprocess.Popen(['unshare', '--map-root-user', '--net', 'sh', '-ec', 'ip link set lo up; echo; exec cat'],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.processes.append(holder)
        if not (holder.stdout and holder.stdout.readline()):
            raise Skip('needs iproute2, and the right to create a network namespace')
        return [['nsenter', f'--target={holder.pid}', '--user', '--net', '--preserve-credentials']] * (VALIDATORS + 1)

    def start(self) -> None:
        if not PROGRAM.exists():
            raise Skip('needs `tools/outside install cometbft`')
        *self.inside, self.desk = self.isolate()
        subprocess.run([*self.desk, PROGRAM, 'testnet', '--home', self.dir, '--o', self.dir, '--v', str(VALIDATORS),
                        '--starting-ip-address', f'{self.net}.1'], check=True, capture_output=True)
        for i, inside in enumerate(self.inside):
            home, host = self.dir / f'node{i}', f'tcp://{self.net}.{i + 1}'
            configure(home / 'config/config.toml',
                      {**LEAN, **self.tuning, 'p2p.laddr': f'{host}:{P2P_PORT}', 'rpc.laddr': f'{host}:{RPC_PORT}'})
            self.spawn([*inside, str(PROGRAM), 'start', '--home', str(home)], GOGC='400')
        wait_for('all validators to sign', lambda: min(map(self.height, range(VALIDATORS))) >= 5 or None)
        wait_for('a link between each two validators', lambda: self.link_ends() == VALIDATORS * (VALIDATORS - 1) or None)

    def height(self, i: int) -> int:
        return int(json.loads((self.dir / f'node{i}/data/priv_validator_state.json').read_text())['height'])

    def link_ends(self) -> int:
        return sum(len(subprocess.check_output([*inside, 'ss', '-Htn', 'state', 'established']).splitlines())
                   for inside in {tuple(words) for words in self.inside})

    def client(self, mode: str, *args: object, **env: str) -> Figures:
        return measure([*self.desk, *self.bench.command('cometbft_load', mode, f'{self.net}.1', RPC_PORT, *args)],
                       PIDS=self.pids(), **env)


class FarCometBft(CometBft):
    """Each validator has a host of the network, and its state in that network's folder."""

    def __init__(self, bench: Bench, wan: Wan, gossip_ms: float, commit_ms: float) -> None:
        super().__init__(dataclasses.replace(bench, dir=wan.dir), gossip_ms, commit_ms)
        self.wan, self.net = wan, wan.ip['m0'].rpartition('.')[0]

    def isolate(self) -> list[list[str]]:
        return [self.wan.command(host) for host in (*far_servers.members(VALIDATORS), 'desk')]
