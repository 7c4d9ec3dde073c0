"""Shifts the clocks of other processes, with the library of test/wire/clock_shift.c. Times are in seconds."""
import os
import struct

HOUR, DAY = 3600, 86400


def set_clock(path, ahead=0, asleep=0, awake=0, stopped=False):
    """Sets the totals, at once for all processes that use this file. `ahead` moves only the wall clock.

    With `stopped`, which must be set before they start, their monotonic clock moves only by `awake`."""
    numbers = [int(seconds * 10**9) for seconds in (ahead, 0, 0, asleep, awake, 0)]
    numbers[1] = int(stopped)  # from the first nanosecond on, at the rate 0
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o666), 'wb') as file:  # they have it mapped, so it must not shrink
        file.write(struct.pack('6q', *numbers))


def clock_variables(path, ahead=0, env=os.environ, library=None):
    """Sets the clock in `path`, and returns what to add to `env` so that a process follows it."""
    set_clock(path, ahead)
    return {'CLOCK_SHIFT': os.path.abspath(path),
            'LD_PRELOAD': ' '.join(filter(None, (env.get('LD_PRELOAD'), library or os.environ['MK_CLOCK_SHIFT']))),
            'ASAN_OPTIONS': ':'.join(filter(None, (env.get('ASAN_OPTIONS'), 'verify_asan_link_order=0')))}
