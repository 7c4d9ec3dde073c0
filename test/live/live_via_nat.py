#!/usr/bin/env python3
"""Four owners, each behind a NAT of its own, with two relays. Speaks TAP.

  MK_WIRE=WIRE live_via_nat.py COALITION
"""
import os
import sys

from tap import PATIENCE, Missing, play, skip_all, until
from via_story import MAP, OWNERS, Story, found, replacement
from wan import Wan


def founding(s: Story) -> None:
    """they follow the tutorial with --via, and a client outside writes"""
    s.must('south', 'new', 'organism', 'pledges', '--lang', 'python')
    s.program = ['--program', 'pledges/pledges.py']
    found(s, 'relay1', 'relay2')
    until(lambda: 'relay' not in s.must('desk', 'committee', 'site', '--component', 'notes').stderr, 'a spare relay')


def rotation(s: Story) -> None:
    """the client and the relays follow a rotation from the first handshake"""
    first = s.handshake('desk', 'site')['coalition_id']
    (s.dir / 'tides.toml').write_text(f'operator = "{"ab" * 32}"\n' + MAP.replace('"notes"', '"tides"'))
    s.agree(s.must('north', 'rotate', 'north', '--add', 'tides=tides.toml', '--key', 'operator.key', '-o', 'june',
                   '--window', 0, '--detach'), 'north', 'south', 'west')
    until(lambda: s.run('desk', 'handshake', 'site', '--follow', '-o', 'now').returncode == 0 and
          s.handshake('desk', 'now')['coalition_id'] != first, 'the new handshake', 2 * PATIENCE)
    assert set(s.via.values()) <= set(s.handshake('desk', 'now')['peers'])
    for name in s.via:
        until(lambda: 'tides' in next((s.dir / name).glob('handshakes/*.json')).read_text(), name)  # noqa: B023
    s.write()


def stopped_relay(s: Story) -> None:
    """the first relay stops, misses a replacement, and catches up after its restart"""
    s.stop('relay1')
    s.write()
    s.agree(s.join('six', '--replaces', 'west'), 'north', 'south', 'five')
    until(lambda: s.carries('relay2', 'six'), 'the second relay to allow the newcomer')
    s.start_relay('relay1')
    until(lambda: all(s.carries('relay1', who) for who in ('north', 'south', 'five', 'six')), 'the first relay', 3 * PATIENCE)
    assert not s.carries('relay1', 'west')
    s.stop('west')


def other_relay(s: Story) -> None:
    """the second relay stops, and an owner drops it from the handshake"""
    s.stop('relay2')
    s.write()
    for who in 'north', 'south', 'five', 'six':
        s.stop(who)
        s.must(who, 'host', 'address', who, '--drop-via', s.via['relay2'])
        s.start_host(who)
    s.write()
    until(lambda: set(s.via.values()) & set(s.handshake('north', 'north')['peers']) == {s.via['relay1']}, 'one relay')


def main() -> None:
    cases = [founding, replacement, rotation, stopped_relay, other_relay]
    hosts = *OWNERS, 'five', 'six'
    try:
        with Wan(os.environ['MK_WIRE'], ' '.join(f'{who}-nat' for who in hosts) + ' relay1 relay2 desk', rtt_ms=20) as wan:
            for who in hosts:
                wan.behind(f'{who}-nat', who)
            s = Story(wan.dir, wan.command, wan.ip, list, ['./pledges'])
            try:
                failed = play(cases, s, go_on=False)
            finally:
                s.stop(*s.running)
        sys.exit(1 if failed else 0)
    except Missing as e:
        skip_all(cases, e)


if __name__ == '__main__':
    main()
