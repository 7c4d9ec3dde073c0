"""Which tests a stage runs, in which build, and with which variables: docs/development/testing.md."""
import functools
import os
from collections.abc import Callable
from dataclasses import dataclass, field

from . import costs
from .results import Test

CORES = len(os.sched_getaffinity(0))

# What `make test` samples and what `make nightly` plays, unless the environment says otherwise.
SAMPLE = {'SIM_SEEDS': '24', 'SWEEP_STRIDE': '7', 'FUZZ_ROUNDS': '50'}
FULL = {'SIM_SEEDS': '1000', 'TXN_SEEDS': '200', 'OFFLINE_SEEDS': '1-8', 'LIVE_KILLS': '20', 'LEASE_ROUNDS': '30', 'QUOTE_BITS': '9'}
# ASan's usual quarantine of 256 MiB is too much for tests that start a hundred processes.
SANITIZER_ENV = {
    'ASAN_OPTIONS': 'detect_leaks=1:detect_stack_use_after_return=1:strict_string_checks=1'
                    ':abort_on_error=0:allocator_may_return_null=0:quarantine_size_mb=32',
    'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1',
    # Wasmtime is not instrumented, and its compiler starts threads in a forked child of the node.
    'TSAN_OPTIONS': 'halt_on_error=1:second_deadlock_stack=1:ignore_noninstrumented_modules=1:die_after_fork=0',
}

UNMEASURED = {'interop', 'nightly', 'long', 'swarm'}  # these suites take hours, and have no rows in the table
IN_PROCESS = {'unit', 'sim', 'fuzz'}  # these suites start no node, and so are cheap to sanitize
NOT_OUR_C = {'static', 'model'}  # instrumenting the product cannot change their verdicts

table = functools.cache(costs.read)


def suites_of(test: Test) -> set[str]:
    return {suite.rpartition(':')[2] for suite in test['suite']}


def cost_of(test: Test) -> costs.Cost:
    return table().get(test['name'], costs.Cost())


def place_of(test: Test) -> str:
    """`quick`, `ci`, `slow`, or one of UNMEASURED."""
    suites = suites_of(test)
    if suites & UNMEASURED:
        return min(suites & UNMEASURED)
    place = cost_of(test).place()
    return 'ci' if 'lint' in suites and place == 'slow' else place


def ci_stage_of(test: Test) -> str | None:
    """The one stage in which CI runs it."""
    if place_of(test) not in ('quick', 'ci'):
        return None
    suites = suites_of(test)
    return 'lint' if 'lint' in suites else 'sanitized' if suites & IN_PROCESS and cost_of(test).can_be_sanitized() else 'ci'


def is_repeated(test: Test) -> bool:
    """Whether `make nightly` runs it at full size, and in its other builds."""
    return place_of(test) in ('quick', 'ci', 'slow', 'nightly') and 'rust' not in suites_of(test)


@dataclass(frozen=True)
class Stage:
    name: str
    has: Callable[[Test], object]
    build: str = 'build'
    defaults: dict[str, str] = field(default_factory=lambda: SAMPLE)  # of its variables

    def environment(self) -> dict[str, str]:
        return {**os.environ, **{k: os.environ.get(k) or v for k, v in self.defaults.items()}, **SANITIZER_ENV}


def by_name(*stages: Stage) -> dict[str, Stage]:
    return {stage.name: stage for stage in stages}


# tools/run-tests runs these.
STAGES = by_name(
    Stage('quick', lambda test: place_of(test) == 'quick'),
    Stage('lint', lambda test: ci_stage_of(test) == 'lint'),
    Stage('sanitized', lambda test: ci_stage_of(test) == 'sanitized', 'build-asan'),
    Stage('ci', lambda test: ci_stage_of(test) == 'ci'),
    Stage('slow', lambda test: place_of(test) == 'slow'),
    Stage('coverage', lambda test: ci_stage_of(test) and not suites_of(test) & NOT_OUR_C, 'build-coverage'),
)
# tools/nightly runs these, in pieces.
NIGHTLY = by_name(
    Stage('plain', is_repeated, defaults={**FULL, 'TEST_LONG': '1'}),
    Stage('long', lambda test: place_of(test) == 'long', defaults={**FULL, 'SOCIETY_MINUTES': '45'}),
    Stage('swarm', lambda test: place_of(test) == 'swarm', 'build-release', FULL),
    Stage('asan', lambda test: is_repeated(test) and not suites_of(test) & NOT_OUR_C, 'build-asan', {**FULL, 'SIM_SEEDS': '100'}),
    Stage('tsan', lambda test: is_repeated(test) and suites_of(test) & {'unit', 'live'}, 'build-tsan', FULL),
    Stage('valgrind', lambda test: is_repeated(test) and 'unit' in suites_of(test), defaults={**FULL, 'MK_VALGRIND': '1'}),
    Stage('fuzz', lambda test: False, 'build-fuzz', {}),
    Stage('repeat', STAGES['quick'].has, defaults={**SAMPLE, 'REPEAT_RUNS': '20'}),
)
INTEROP = Stage('interop', lambda test: place_of(test) == 'interop', defaults=FULL)

# The variables that change what a pass means. A rehearsal with small values must not count as the real run.
VARIABLES = (*{**SAMPLE, **FULL}, 'CASES', 'CROWD_PEERS', 'EVM_NODE', 'HUNT_SEEDS', 'INTEROP_PROGRAMS',
             'LEDGER_FAULT_S', 'LEDGER_WRITES', 'LIARS_FROM', 'LIARS_SEEDS', 'LIVE_SEED', 'MK_VECTORS', 'SIM_FROM', 'SOAK_KILL_S',
             'SOAK_MINUTES', 'SOAK_RATE', 'SOCIETY_MINUTES', 'SWARM_DAYS', 'TEST_LONG', 'YEAR_CAP', 'YEAR_CLIENT', 'YEAR_EVENTS', 'YEAR_LONG',
             'YEAR_WHEEL')
