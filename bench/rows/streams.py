"""Streams against NATS, conditions, and a reader that catches up."""
import tempfile

import bounds
from harness import Bench, Figures
from peers import NATS, Nats, faster
from servers import BASE_PORT

RATE = 'delivered_per_s'
SUBSCRIBERS = (1, 8, 64)


def fan(b: Bench, mode: str, subscribers: int, *rate: int) -> Figures:
    return b.run('fan', mode, subscribers, 128, b.seconds, *rate)


def rows_fan_out(b: Bench) -> None:
    def trial(program: str) -> float:
        with Nats(b, program) as nats:
            return nats.fan(8)[RATE]

    with Nats(b, faster(b, 'NATS, 8 subscribers', NATS, trial)) as nats:
        for n in SUBSCRIBERS:
            rounds = b.alternate(lambda: fan(b, 'rate', n), lambda: nats.fan(n))
            b.compare(f'fan-out with TLS, {n} subscribers: messages/s against NATS', rounds, RATE, '>= 1.3')
            bounds.row(b, f'fan-out with TLS, {n} subscribers', rounds, bounds.deliveries(b, n), RATE)
            b.compare(f'fan-out with TLS, {n} subscribers: CPU a delivery (us)', rounds, 'cpu_us_per_delivery', '<= 1')
        rounds = b.alternate(lambda: fan(b, 'pace', 8, 10000), lambda: nats.fan(8, 10000))
        for p in ('p50', 'p99'):
            b.compare(f'latency at 10,000 messages/s, 8 subscribers: {p} (us)', rounds, f'{p}_us', '<= 1.1')


def rows_stalled(b: Bench) -> None:
    for mode, words in (('stall', 'does not read'), ('stop', 'is stopped')):
        rounds = b.alternate(lambda: fan(b, mode, 8), lambda: fan(b, 'rate', 8))
        b.row(f'one of 8 subscribers {words}: rate of the others',
              [(ours[RATE] / 7, plain[RATE] / 8) for ours, plain in rounds], '>= 0.9')
        # Its credit allows MK_NET_WINDOW and one step in flight, and as much again in TLS records.
        b.limit(f'one of 8 subscribers {words}: more memory here (MiB)',
                [(ours['private_kib'] - plain['private_kib']) / 1024 for ours, plain in rounds], 4)


def rows_wake(b: Bench) -> None:
    runs = [b.run('wake', 20000) for _ in range(b.rounds)]
    b.row('condition wake-up against an eventfd round trip (us)',
          [(f['condition_us'], f['eventfd_us']) for f in runs], '<= 2')


def rows_reader(b: Bench) -> None:
    """The reader gets the state and not the history, so the number of keys decides its work."""
    def catch_up(keys: int) -> float:
        with tempfile.TemporaryDirectory(dir=b.dir) as folder:
            return b.run('reader', folder, 1000000, keys, 128, BASE_PORT + 50)['read_per_s']

    for keys, name in ((10000, '10,000 keys'), (1000000, 'as many keys')):
        pairs = [(catch_up(keys), fan(b, 'rate', 1)[RATE]) for _ in range(min(b.rounds, 3))]
        b.row(f'map reader 1,000,000 changes of {name} behind: changes/s', pairs, '>= 0.5')
