#!/usr/bin/env python3
"""A project of `new organism` keeps its data and its pending timer through `rotate` and `fork`.

  LANGUAGE_OF_PROJECT=c|rust test_own_carry.py PROGRAM BUILD SANITIZERS CC...

The cases build on each other. Speaks TAP.
"""
import json
import os
import shlex
import shutil
import sys
from pathlib import Path

from installation import BUILD, CC, SANITIZE, must
from live_bed import ROOT, checked
from started_bed import address, init, main, rotate, start, start_all
from rotation_bed import WAIT, edit, fails, key
from tap import until

LANGUAGE = os.environ['LANGUAGE_OF_PROJECT']
OWNERS = 'north', 'south', 'east'
TARGET = Path(os.environ.get('CARGO_TARGET_DIR', '.'))
OWN = '--program', 'pledges/pledges' if LANGUAGE == 'c' else 'pledges/program'
os.environ.setdefault('RUSTUP_HOME', str(Path.home() / '.rustup'))  # the cases get another HOME
TOOLS = dict(os.environ)  # with the HOME in which the compilers are set up

# The rule for the start runs once, so a timer that got lost would never be set again.
C_RULES = '''static int count(struct coa_context *c, struct mk_str name)
{
    coa_set_timer(c, MK_STR("ticks"), c->time_ms + 1);
    return on_add(c, &(struct add){name, 1});
}
static int on_start(struct coa_context *c, const void *unused) { (void)unused; return count(c, MK_STR("starts")); }
static int on_timer(struct coa_context *c, const void *name) { return count(c, *(const struct mk_str *)name); }

static int on_total('''
RUST_RULES = '''fn count(state: &mut State, name: &str) -> Result<(), Refusal> {
    state.set_timer("ticks", state.time_ms() + 1);
    add(state, Add { name: name.into(), amount: 1 })
}

fn organism('''


def build_c():
    edit('pledges/pledges.c', 'pledges/pledges.c', ('static int on_total(', C_RULES),
         ('COA_QUERIES(queries),', 'COA_QUERIES(queries), .start = on_start, .timer = on_timer,'))
    must('make', 'CC=' + shlex.join(CC), 'CFLAGS=' + ('' if SANITIZE == 'none' else '-fsanitize=' + SANITIZE), cwd='pledges',
         env={**TOOLS, 'PKG_CONFIG_PATH': BUILD + '/meson-uninstalled'})


def build_rust():
    edit('pledges/src/main.rs', 'pledges/src/main.rs', ('fn organism(', RUST_RULES),
         ('.query(total)\n', '.query(total).on_start(|state| count(state, "starts")).on_timer(count)\n'))
    shutil.copy(Path(ROOT, 'rust/coalition/Cargo.lock'), 'pledges')  # so that a release on crates.io cannot fail this test
    sys.path.append(str(Path(ROOT, 'test/rust')))
    import cargo_bed
    cargo_bed.must('cargo', 'build', cwd='pledges', env=TOOLS)
    shutil.copy(TARGET / 'debug/pledges', OWN[1])


def call(site, what, writer='operator', **arguments):
    return 'call', site, what, json.dumps(arguments), '--key', f'{writer}.key', *WAIT


def total(site, name):
    return int(checked(*call(site, 'total', name=name)))


def goes_on(site, ticks):
    until(lambda: total(site, 'ticks') > ticks, 'the timer to run')
    assert total(site, 'starts') == 1


def founding():
    """three hosts run it, and only listed keys may read"""
    checked('new', 'organism', 'pledges', '--lang', LANGUAGE)
    {'c': build_c, 'rust': build_rust}[LANGUAGE]()
    init(*OWNERS)
    key('operator')
    checked('compose', 'organism', 'pledges', 'pledges/example.toml', '--key', 'operator.key', *OWN,
            '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'pledges.toml')
    edit('pledges.toml', 'pledges.toml', ('"listed"', '"peers"'))  # so a rotation admits a writer
    start_all(OWNERS, 'pledges.toml', *OWN, '--dir')
    checked('handshake', 'pledges.toml', '-o', 'site', *OWN)
    checked(*call('site', 'add', name='ann', amount=60))
    goes_on('site', 0)


def carried():
    """a writer is admitted; the data stays private, and the timer runs in the new deployment"""
    writer = key('writer')
    key('stranger')
    fails(1, 'not listed', *call('site', 'total', 'writer', name='ann'))
    rotate(OWNERS, 'north', '--component', 'pledges', '--admit', writer, '--key', 'operator.key', '-o', 'june')
    checked(*call('site', 'add', 'writer', name='ann', amount=5))
    assert total('site', 'ann') == 65
    goes_on('site', total('site', 'ticks'))
    fails(1, 'not listed', *call('site', 'total', 'stranger', name='ann'))
    checked('committee', 'north', '--check', '--key', 'operator.key', *WAIT)


def forked():
    """after the other hosts are lost, a fork has the data, and the timer runs there"""
    checked('committee', 'north', '--wait', *WAIT)
    for name in OWNERS:
        checked('host', 'stop', name)
    checked('fork', 'north', '-o', 'north2', '--at', (at := address()), '--listen', at, '--timeout', '300ms')
    start('north2', '--wait')
    checked('handshake', 'north2', '-o', 'site2')
    assert total('site2', 'ann') == 65
    goes_on('site2', total('site2', 'ticks'))
    fails(1, 'not listed', *call('site2', 'total', 'stranger', name='ann'))


main([founding, carried, forked])
