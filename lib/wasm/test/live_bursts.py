"""A module's rule that stays within its own fuel is never skipped, however many run in one entry: live_bursts.py PAYMENTS.

Speaks TAP. With TEST_LONG=1 it has 100,000 items and 10,000 timers.
"""
import json
import os
import struct
import time
from pathlib import Path

import wasm_bed
from frame import PATIENCE, Missing, facts, main, run, until, write
from live_bed import checked
from service_bed import coalition_of, organism
from wasm_bed import COMMAND, GAP, QUERY, SOURCE, TIMER

LONG = os.environ.get('TEST_LONG') == '1'
ITEMS, TIMERS = (100_000, 10_000) if LONG else (1500, 1200)
TIMERS_PER_COMMAND = 200
FUEL_PER_ROUND = 5
WAIT = '--timeout', int(PATIENCE)
TRUST = 'trust = "majority"'
COUNTERS = 'items', 'timers', 'gaps', 'first_of_gap'


def module(fuel, percent):
    """The rules of items and timers use this share of the fuel, and count themselves. An item with a memo loops for ever.

    Arm(at, first) sets timers for one moment. The memory has the map's key at 0, COUNTERS at 8, and the input at 64."""
    def on(kind, text):
        return f'(if (i32.eq (local.get $kind) (i32.const {kind})) (then {text}))'

    def count(name):
        at = f'(i32.const {8 + 8 * COUNTERS.index(name)})'
        return (f'(i64.store {at} (i64.add (i64.load {at}) (i64.const 1)))'
                '(call $set (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8) (i32.const 32))')

    work = (f'(local.set $i (i32.const {fuel * percent // 100 // FUEL_PER_ROUND}))'
            '(loop (br_if 0 (local.tee $i (i32.sub (local.get $i) (i32.const 1)))))')
    arm = f'''(loop (i32.store8 (i32.const 73) (i32.and (local.get $i) (i32.const 127)))
                    (i32.store8 (i32.const 74) (i32.shr_u (local.get $i) (i32.const 7)))
                    (call $set_timer (i32.const 72) (i32.const 3) (i64.load (i32.const 64)))
                    (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const {TIMERS_PER_COMMAND}))))'''
    rule = f'''(local $i i32) (local $n i32)
        (local.set $n (call $read (i32.const 0) (i32.const 64) (i32.const 64)))
        (if (call $get (i32.const 0) (i32.const 0) (i32.const 1)) (then (drop (call $read (i32.const 3) (i32.const 8) (i32.const 32)))))
        {on(COMMAND, arm)}
        {on(QUERY, '(call $answer (i32.const 8) (i32.const 32))')}
        {on(SOURCE, '(loop (br_if 0 (i32.gt_u (local.get $n) (i32.const 8))))' + work + count('items'))}
        {on(TIMER, work + count('timers'))}
        {on(GAP, '(i64.store (i32.const 32) (i64.load8_u (i32.const 64)))' + count('gaps'))}'''
    return wasm_bed.seal(wasm_bed.guest(rule), 'tallies', [('counters', 'u8>[32]u8')], [('Arm', 'Arm{at:[8]u8,batch:u8}')],
                         [('Counters', '', '[32]u8')], sources=[('payer', 'payments', 'Payment{number:u64,memo:bytes}')],
                         gaps=True, fuel=fuel)


def start(folder, fuel, percent):
    if not wasm_bed.ENGINE:
        raise Missing(wasm_bed.MISSING)
    payer, code = organism(folder, 'payer', 'roomy-payer'), Path(folder, 'books.wasm')
    code.write_bytes(module(fuel, percent))
    key = os.path.join(folder, 'operator.key')
    facts('key', 'new', key)
    books = os.path.join(folder, 'books.toml')
    checked('compose', 'organism', 'books', code, f'payer={payer}', '--key', key, '-o', books)
    write(folder, 'books.toml', f'{TRUST}\n{Path(books).read_text()}')
    return coalition_of(folder, [payer, books])


def call(up, name, command, **arguments):
    return facts('call', up.dir, name, command, json.dumps(arguments), '--key', up.key, *WAIT).get('answer')


def counters(up):
    return dict(zip(COUNTERS, struct.unpack('<4Q', bytes.fromhex(call(up, 'books', 'Counters').removeprefix('0x')))))


def skips(up):
    return sum(log.count('committee skipped') for _, log in up.logs())


def reach(up, name, wanted):
    """Waits for as long as the counter rises. Returns how many values a query has seen on the way."""
    seen = values = 0
    while seen < wanted:
        values += 1
        seen = until(lambda: skips(up) or (now := counters(up)[name]) > seen and now, f'{name} to rise from {seen} to {wanted}')
        assert not skips(up), [line for _, log in up.logs() for line in log.splitlines() if 'could not run' in line][:3]
    assert seen == wanted
    return values


def whole_burst(folder, fuel, percent):
    with start(folder, fuel, percent) as up:
        up.wait_for_clocks()
        for _ in range(4):  # one write of all would be too long to prove
            call(up, 'payer', 'pay', n=ITEMS // 4, size=0)
        values = reach(up, 'items', ITEMS)
        print(f'# queries saw {values} counts of items')
        assert values >= 10 or not LONG, 'queries were not answered during the backlog'
        batches = range(TIMERS // TIMERS_PER_COMMAND)
        began = time.time()
        call(up, 'books', 'Arm', at=struct.pack('<Q', 2 ** 62).hex(), batch=0)
        moment = int(1000 * (time.time() + 2 + 2 * len(batches) * (time.time() - began)))  # after all of these calls
        for batch in batches:
            call(up, 'books', 'Arm', at=struct.pack('<Q', moment).hex(), batch=batch)
        reach(up, 'timers', TIMERS)
        assert counters(up) == {'items': ITEMS, 'timers': TIMERS, 'gaps': 0, 'first_of_gap': 0}
        assert {driver['lost'] for driver in up.drivers('books')} == {0}


def light_rules(folder):
    """a backlog, and the timers of one moment, all run when each uses 1 % of its fuel"""
    whole_burst(folder, 100_000_000, 1)


def heavy_rules(folder):
    """the same when each uses 90 %"""
    whole_burst(folder, 1_000_000, 90)


def lost_item(folder):
    """a skipped item is a loss for `status`, `doctor` and the rule `gap`, also after a restart and in a replay"""
    with start(folder, 1_000_000, 1) as up:
        for n, size in (2, 0), (1, 20), (2, 0):
            call(up, 'payer', 'pay', n=n, size=size)
        until(lambda: counters(up)['items'] == 4, 'the items after the skipped one')
        up.kill([name for name in up.members if name.startswith('books')])
        until(lambda: counters(up) == {'items': 4, 'timers': 0, 'gaps': 1, 'first_of_gap': 3}, 'the rule `gap` to have run once')
        until(lambda: {driver['lost'] for driver in up.drivers('books')} == {1}, 'every member to report the loss')
        status, out, _ = run('doctor', up.dir)
        assert status == 1 and 'has missed 1 commit' in (said := ' '.join(out.split())) and 'payments 3' in said, out
    assert facts('replay', up.dir)['ok']


def above_the_limit(folder):
    """the shares of fuel are real: at 101 % an item is skipped"""
    with start(folder, 1_000_000, 101) as up:
        call(up, 'payer', 'pay', n=1, size=0)
        until(lambda: counters(up)['gaps'] == 1, 'the item to be lost')
        assert skips(up) and counters(up)['items'] == 0


main(light_rules, heavy_rules, lost_item, above_the_limit)
