"""One command writes more than its nodes have memory. Speaks TAP.

  live_large_run.py PROGRAM STORE_IN_C LANGUAGE:FORM:LIMIT:ORDERING..."""
import sys
from collections.abc import Callable
from random import Random

import coalition
from limited import KEY, MB, control_group, temporary_hosts, ulimit
from live_fill import SHAPES, Mix, found
from tap import PATIENCE, note, play


def refusal(mix: Mix, batch: str) -> str:
    try:
        mix.store.call('put', batch=batch, timeout=PATIENCE)
    except coalition.Refused as refused:
        note(f'{batch}: {refused}')
        return str(refused)
    raise AssertionError(f'{batch} was accepted')


def case_of(words: str) -> Callable[[], None]:
    language, form, limit, ordering = words.split(':')
    names = 'abcd' if ordering == 'simplex' else 'abc'

    def case() -> None:
        with temporary_hosts('site') as hosts, coalition.Agent(key=coalition.read_key(KEY)) as agent:
            hosts.limit(names, {'ulimit': ulimit, 'cgroup': control_group}[limit], 200 * MB)
            found(hosts, names, language, form, ordering == 'simplex')
            mix = Mix(hosts, names, agent, Random(0))
            refusal(mix, '0 25000 20000')
            hosts.until(lambda: mix.send('put', SHAPES[-1]), 'a write')
            while mix.send('put', SHAPES[-1]):
                pass
            refusal(mix, '0 25001 20000')
            mix.call('delete', mix.accepted.popitem()[1])
            why = refusal(mix, '1000 5000000 200')
            assert 'full:' in why or language != 'c' or form == 'module', why  # others may lack time or fuel first
            hosts.wait_for_all()  # a host that is killed during that run would log it
            mix.restart()
            hosts.wait_for_all()
            for batch in mix.accepted.values():
                mix.call('delete', batch)
            hosts.until(lambda: mix.send('put', SHAPES[-1]), 'room')
            for host in names:
                assert 'out of memory' not in hosts.log(host) and 'restarted' not in hosts.log(host), hosts.log(host)
            note(f'runs ended for memory: {[hosts.log(host).count("than the node has left") for host in names]}')
    case.__doc__ = words
    return case


if __name__ == '__main__':
    sys.exit(1 if play([case_of(words) for words in sys.argv[3:]]) else 0)
