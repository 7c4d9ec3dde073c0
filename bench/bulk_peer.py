"""The two ends of the bulk rows at a distance. Each prints name=value pairs.

  tcp-send PORT                        sends to whoever connects, without end
  tcp-take HOST PORT MIB               seconds for that much, from the dial on
  tcp-rate HOST PORT WARM_S SECONDS    MiB/s
  produce PORT                         prints its peer id, and streams without end
  consume PEER ADDRESS WARM_S SECONDS  MiB/s
  fill FILE MIB                        writes a map of that size
  write FILE SECONDS                   writes 240 KB at a time
  copy FILE                            seconds for a reader's first copy of it
"""
import contextlib
import socket
import sys
import time
from collections.abc import Callable

import coalition

MIB = 1 << 20
ITEM_BYTES = 16384
VALUE_BYTES = 4096
PATIENCE_S = 120


def print_rate(take: Callable[[], int], warm: str, seconds: str) -> None:
    for length in (float(warm), float(seconds)):
        began, taken = time.monotonic(), 0
        while time.monotonic() < began + length:
            taken += take()
    print(f'rate={taken / MIB / (time.monotonic() - began):.3f}')


def tcp_send(port: str) -> None:
    with socket.create_server(('', int(port))) as listener:
        print('ready', flush=True)
        while True:
            with listener.accept()[0] as connection, contextlib.suppress(OSError):
                while True:
                    connection.sendall(bytes(MIB))


def tcp_take(host: str, port: str, mib: str) -> None:
    began, left, room = time.monotonic(), float(mib) * MIB, bytearray(MIB)
    with socket.create_connection((host, int(port))) as connection:
        while left > 0:
            left -= connection.recv_into(room) or sys.exit('the sender closed')
    print(f'seconds={time.monotonic() - began:.3f}')


def tcp_rate(host: str, port: str, warm: str, seconds: str) -> None:
    room = bytearray(MIB)
    with socket.create_connection((host, int(port))) as connection:
        print_rate(lambda: connection.recv_into(room), warm, seconds)


def produce(port: str) -> None:
    with coalition.Agent(listen=f'0.0.0.0:{port}') as agent:
        out = coalition.Producer(agent, 'bulk')
        print(agent.peer, flush=True)
        while not out.subscribers:
            agent.run(0.1)
        while True:
            for _ in range(16):
                out.send(bytes(ITEM_BYTES))
            out.wait_within(512, PATIENCE_S)


def consume(peer: str, address: str, warm: str, seconds: str) -> None:
    with coalition.Agent() as agent:
        items = coalition.Consumer(agent, 'bulk', peer, address=address)
        print_rate(lambda: len(items.next().value), warm, seconds)


def fill(file: str, mib: str) -> None:
    batch = 32
    with coalition.Agent() as agent:
        notes = agent.bind_file(file).open('notes')
        for i in range(int(mib) * MIB // VALUE_BYTES // batch):
            notes.extend({f'{i}.{k}': 'v' * VALUE_BYTES for k in range(batch)})


def write(file: str, seconds: str) -> None:
    with coalition.Agent() as agent:
        notes, until = agent.bind_file(file).open('notes'), time.monotonic() + float(seconds)
        while (now := time.monotonic()) < until:
            notes.extend({str(k): str(now).ljust(60000) for k in range(4)})


def copy(file: str) -> None:
    with coalition.Agent() as agent:
        bond = agent.bind_file(file).wait()
        began = time.monotonic()
        bond.open('notes', PATIENCE_S)
        print(f'seconds={time.monotonic() - began:.3f}')


if __name__ == '__main__':
    modes: list[Callable[..., None]] = [tcp_send, tcp_take, tcp_rate, produce, consume, fill, write, copy]
    {mode.__name__.replace('_', '-'): mode for mode in modes}[sys.argv[1]](*sys.argv[2:])
