"""A key of one of the bank's users, and the program that uses it: the npm package in Node, or plain HTTP through a gateway."""
import json
import select
import subprocess
import threading
from typing import Any

from machines import Machine
from tap import PATIENCE, until


class Device:
    """`received` has all that its program was ever told."""

    def __init__(self, machine: Machine, number: int) -> None:
        self.machine, self.number, self.key = machine, number, f'device{number}.key'
        self.peer = machine.coalition('key', 'new', self.key).strip()
        self.received: list[str] = []
        self.turn = threading.RLock()  # a retry must follow its call
        self.processes: list[subprocess.Popen[bytes]] = []

    def start_program(self, *words: object) -> None:
        with (self.machine.home / f'device{self.number}.log').open('a') as log:
            self.processes.append(subprocess.Popen(self.machine.command(*words), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log))

    def close(self) -> None:
        while self.processes:
            with self.processes.pop() as process:
                process.terminate()

    def ask(self, operation: str, **request: Any) -> dict[str, Any]:
        program = self.processes[-1]
        with self.turn:
            program.stdin.write(json.dumps({'operation': operation, **request}).encode() + b'\n')
            program.stdin.flush()
            assert select.select([program.stdout], [], [], 3 * PATIENCE)[0], f'{self.key} got no reply to {operation} {request}'
            self.received.append(line := program.stdout.readline().decode())
        assert line, f'the program of {self.key} has ended'
        return json.loads(line)


class NodeDevice(Device):
    def open(self, handshake: str) -> None:
        self.close()
        self.start_program('node', 'bank_user.mjs', handshake, self.key)


class HttpDevice(Device):
    def open(self, handshake: str) -> None:
        self.close()
        port, folder, log = 8000 + self.number, f'gateway{self.number}', f'gateway{self.number}.log'
        key = () if (self.machine.home / folder).exists() else ('--key', self.key)
        self.machine.write(log, b'')
        self.processes.append(self.machine.start(log, 'gateway', handshake, '--dir', folder, '--listen', f'127.0.0.1:{port}', *key))
        until(lambda: 'curl' in (self.machine.home / log).read_text(), 'the gateway')
        self.start_program('python3', 'bank_user.py', port, folder)
