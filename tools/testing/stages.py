"""Which tests a stage runs, in which build, and with which variables: docs/development/testing.md."""
import os
from dataclasses import dataclass, field

from .results import Test

CORES = len(os.sched_getaffinity(0))
TESTS_PER_CORE = 3  # tests of real processes wait most of the time
RELEASES = 'ecab3b9', '22289b03', 'f1e0b37b', '12b695db', '40b40474', '95eec5b0'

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

# The scenarios that also run with majority trust on Raft, as committees do until their last host of 0.5.0 is upgraded.
ON_RAFT = ('admission', 'busy', 'certified', 'clients', 'code', 'ended', 'epochs', 'erasure', 'headroom', 'install', 'leaders', 'one_member',
           'queries', 'recovery', 'removal', 'reserved', 'results', 'rosters', 'scenario_skips', 'scenario_yielding', 'seals', 'trips',
           'unlisted', 'writes')

# The slow tests that CI runs, because they guard against lost data, wrong or forged results, and escapes from the sandbox.
CRITICAL = (
    'model',
    'store', 'store_crash', 'store_damage', 'store_snapshots', 'store_crash_encrypted', 'store_purge_encrypted',
    'live_kills', 'live_disks', 'live_ledger',
    'on_raft_swarm', 'liars_raft_four', 'liars_raft_three',
    'swarm_trust', 'swarm_switch', 'liars_simplex_four', 'liars_simplex_three', 'live_dishonest',
    *(f'on_raft_{name}' for name in ON_RAFT),
    'live_large_run_c_native_ulimit_simplex', 'live_burst_ulimit_raft',
    'live_wasm_sandbox', 'live_wasm_bursts',
    'python_threads', 'python_pauses', 'python_reads_besidealiar',
    'live_package',
    'web_pages',
    'live_club',
    'rust_lint',
    'check-includes',
)

# Each of these takes 20 seconds or far more of a slow processor under the sanitizers. CI runs them only without,
# and the stage `asan` with.
SLOW_WHEN_SANITIZED = (
    'board_archive_model', 'board_aside', 'board_edits', 'board_erase', 'board_plans', 'compute_revision', 'rotation_year',
    'generated_four', 'generated_planted', 'generated_scenarios', 'generated_seven', 'liveness_trust',
    'raft_skips_preempted', 'raft_skips_sample', 'simplex_skips_preempted', 'simplex_skips_sample',
    *(f'scenario_{name}' for name in (
        'busy', 'carry', 'code', 'comeback', 'counts', 'dishonest', 'distance', 'epochs', 'file_holders', 'files', 'following', 'freed',
        'headroom', 'health', 'install', 'journal', 'journal_liars', 'leaders', 'pace', 'queries', 'removal', 'reserved', 'results',
        'retention', 'role', 'simplex', 'simplex_recovery', 'skips', 'switch', 'trips', 'unlisted', 'versions', 'writes', 'yielding')),
)


@dataclass(frozen=True)
class Stage:
    name: str
    build: str = 'build'
    suites: tuple[str, ...] = ()  # it runs only these
    without: tuple[str, ...] = ()  # suites that it leaves out
    tests: tuple[str, ...] = ()  # it runs these and no others
    omits: tuple[str, ...] = ()  # tests that it leaves out
    defaults: dict[str, str] = field(default_factory=dict)  # of its variables
    sampled: bool = False
    builds_all: bool = False  # else only what its tests say that they need

    def has(self, test: Test, suite: str | None = None) -> bool:
        """Whether the stage runs this test; `suite` is that of --suite."""
        suites = {s.split(':')[-1] for s in test['suite']}
        if self.tests:
            return test['name'] in self.tests
        if test['name'] in self.omits:
            return False
        with_own_stage = ('interop', 'rust', *(('checks', 'heavy', 'nightly') if self.sampled else ()))
        if suites & {'alone', *self.without} or any((own in suites) != (self.name == own) for own in with_own_stage):
            return False
        return suite in suites if suite else bool(suites.intersection(self.suites or suites))

    def jobs(self) -> int:
        """Tests at a time."""
        return TESTS_PER_CORE * CORES if self.sampled else 1 if self.name == 'interop' else CORES

    def environment(self, nightly: bool = False) -> dict[str, str]:
        defaults = {**(SAMPLE if self.sampled else FULL if nightly else {}), **self.defaults}
        env = {**os.environ, **{k: os.environ.get(k) or v for k, v in defaults.items()}, **SANITIZER_ENV}
        if self.name == 'valgrind':
            env['MK_VALGRIND'] = '1'
        if self.name == 'swarm':
            env['SIM_SEEDS'] = env['SWARM_SEEDS']
        if self.name == 'plain' and nightly:
            env['TEST_LONG'] = '1'
        return env


STAGES = {stage.name: stage for stage in (
    Stage('quick', sampled=True, builds_all=True),
    Stage('checks', sampled=True),
    Stage('critical', tests=CRITICAL, sampled=True),
    Stage('heavy', sampled=True),
    Stage('sanitized', 'build-asan', suites=('unit', 'sim', 'fuzz'), omits=SLOW_WHEN_SANITIZED, sampled=True),
    Stage('coverage', 'build-coverage', without=('static', 'model'), sampled=True, builds_all=True),
    Stage('rust'),
    Stage('interop'),
    Stage('plain', builds_all=True),
    # A sanitizer cannot change the verdict of a linter or of Spin, and makes each seed much slower.
    Stage('asan', 'build-asan', without=('static', 'model'), defaults={'SIM_SEEDS': '100'}, builds_all=True),
    Stage('tsan', 'build-tsan', suites=('unit', 'live'), builds_all=True),
    Stage('valgrind', suites=('unit',), builds_all=True),
    Stage('swarm', 'build-release', tests=('swarm_1', 'swarm_2', 'swarm_days'), defaults={'SWARM_SEEDS': '10000'}),
    Stage('liveness', tests=('liveness_default_range', 'liveness_trust_range', 'on_raft_liveness_range'), defaults={'SIM_SEEDS': '5000'}),
    Stage('pairs', tests=('pairs_range',), defaults={'SIM_SEEDS': '1000'}),
    Stage('liars', tests=(*(f'liars_raft_{mode}_full' for mode in ('four', 'seven', 'three', 'honest', 'switch')),
                          *(f'liars_simplex_{mode}_full' for mode in ('four', 'seven', 'three')))),
    Stage('generated', tests=('generated_full_four_1', 'generated_full_four_2', 'generated_full_seven')),
    Stage('histories', tests=('porcupine_raft', 'porcupine_leases', 'porcupine_simplex')),
    Stage('year', tests=('year_odd', 'year_even', 'year_issuer')),
    Stage('caps', tests=('caps_odd', 'caps_even')),
    Stage('released', tests=tuple(f'released_tests_{commit}' for commit in RELEASES)),
    Stage('differential', tests=tuple(f'released_differential_{name}' for name in (*RELEASES, 'finds'))),
    Stage('team', tests=('team_year',), defaults={'TEAM_SEEDS': '10'}),
    Stage('operators', tests=('operators_year',), defaults={'OPERATORS_SEEDS': '5'}),
    Stage('soak', tests=('live_soak', 'live_soak_trust'), defaults={'SOAK_MINUTES': '40'}),
    Stage('writes', tests=('live_ledger', 'live_ledger_trust'),
          defaults={'LEDGER_WRITES': '10000000', 'LEDGER_FAULT_S': '0.15'}),
    Stage('package', tests=('packages', 'source_install', 'pinned_sources'), defaults={'TEST_PACKAGES': '1'}),
    Stage('day', tests=('live_day',), defaults={'SOCIETY_MINUTES': '1440', 'SLOT': '15', 'PATIENCE': '180'}),
    Stage('fuzz', 'build-fuzz'),
    Stage('repeat', defaults={'REPEAT_RUNS': '20'}, sampled=True, builds_all=True),
)}
NIGHTLY = ('plain', 'asan', 'tsan', 'valgrind', 'swarm', 'liveness', 'pairs', 'liars', 'generated', 'histories', 'year', 'caps',
           'released', 'differential', 'team', 'operators', 'soak', 'writes', 'package', 'fuzz', 'repeat')

# The variables that change what a pass means. A rehearsal with small values must not count as the real run.
VARIABLES = (*{**SAMPLE, **FULL}, 'CASES', 'CROWD_PEERS', 'DIFFERENTIAL_SEEDS', 'EVM_NODE', 'HUNT_SEEDS', 'INTEROP_PROGRAMS',
             'LEDGER_FAULT_S', 'LEDGER_WRITES', 'LIARS_FROM', 'LIARS_SEEDS', 'LIVE_SEED', 'MK_RELEASED', 'MK_VECTORS', 'SIM_FROM', 'SOAK_KILL_S',
             'SOAK_MINUTES', 'SOAK_RATE', 'SWARM_DAYS', 'TEST_LONG', 'YEAR_CAP', 'YEAR_CLIENT', 'YEAR_EVENTS', 'YEAR_LONG', 'YEAR_WHEEL')
