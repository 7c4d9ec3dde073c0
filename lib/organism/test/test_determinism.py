"""`check organism`: test_determinism.py FAULTY COUNTER. Speaks TAP."""
import os
import subprocess
import sys

from frame import ROOT, facts, main, refused, run, write
from service_bed import organism


def counts(*names):
    return ''.join(f'{{"Count": {{"name": "{name}"}}}}\n' for name in names)


def check(folder, samples, *options):
    return ('check', 'organism', organism(folder, 'faulty', 'faulty'), '--count', 0,
            '--commands', write(folder, 'my samples', samples), *options)


def stable_hash(_):
    """the example passes, with the hash that every later release must give"""
    out = subprocess.run([sys.argv[2], 'check', 'organism', os.path.join(ROOT, 'examples/counter.toml'), '--count=250'],
                         check=True, text=True, capture_output=True)
    assert out.stderr == '', out.stderr
    assert out.stdout.split()[-1] == 'b188f63882dfbe69948efe299cff2c2c9c4ec110dd2b108f757caff28aa6c956', out.stdout


def flaws(folder):
    """each flaw is reported with the first input that shows it"""
    for name, report, *options in (('day', 'not deterministic'), ('process', 'another process'),
                                   ('read flag', 'global variables'), ('bug', 'Count failed: division by zero'),
                                   ('crash', 'crashed'), ('hang', 'did not return', '--timeout=2')):
        status, out, lines = run(*check(folder, counts('fine', name, 'set flag', name), *options))
        assert (status, out) == (1, ''), (name, out, lines)
        assert lines[0] == f'step 3: command {{"Count":{{"name":"{name}"}}}} from alice', lines
        assert report in ' '.join(lines), lines


def samples(folder):
    """samples may have senders, waits, queries, comments, a BOM and CRLF; mistakes name their line"""
    text = '\ufeff# two\r\nbob ' + counts('a', 'a') + '\r\nwait 1h30m\r\n{"get": {"name": "a"}}'
    status, out, lines = run(*check(folder, text, '--verbose'))
    assert status == 0 and 'from bob' in out and '5400000 ms' in out and out.count('answer 2') == 2, (out, lines)
    refused(2, 'my samples:2: ', *check(folder, counts('a') + '{"Count": {"nmae": "a"}}'))
    refused(2, 'save it as UTF-8', *check(folder, counts('a').encode('utf-16')))
    refused(2, 'over 1000 samples', *check(folder, counts('a') * 1001))


def composite(folder):
    """a composite gets generated commits, and another seed gives other inputs"""
    words = 'check', 'organism', organism(folder, 'watcher', 'watcher', 'name = "x"'), '--count', 30
    status, out, lines = run(*words, '--verbose')
    assert status == 0 and 'observed commit of counts' in out, (out, lines)
    assert facts(*words, '--seed', 2)['state_hash'] != out.split()[-1]


main(stable_hash, flaws, samples, composite)
