swarm_skips = executable('swarm_skips',
  'jobs.c', 'liar.c', 'life.c', 'outcomes.c', 'replays.c', 'senders.c', 'swarm.c',
  '../liars/signatures.c', '../liars/usurp.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures)
on_raft = ['SIM_RAFT=1']
test('raft_skips_sample', swarm_skips, protocol: 'tap', env: on_raft, suite: 'sim', timeout: 900)
# A snapshot emptied the log of a leader that was handing over.
test('skips_emptied_log', swarm_skips, args: ['--seed', '933'], env: on_raft, suite: 'sim')
# Two doubts began at one reading of the clock.
test('skips_one_instant', swarm_skips, args: ['--seed', '1708'], env: on_raft, suite: 'sim')
# A skip made void what a member had completed after it, and its disk was replayed just then.
test('skips_void_completion', swarm_skips, args: ['--seed', '520', '--liar'], env: on_raft, suite: 'sim')
# A member was offered a snapshot that ends where its own log has an entry of a later term.
test('skips_later_term', swarm_skips, args: ['--seed', '571', '--liar'], env: on_raft, suite: 'sim')
# A rewind abandoned a snapshot that was nearly written, and the member took another at the same index.
test('skips_second_snapshot', swarm_skips, args: ['--seed', '1590', '--liar'], env: on_raft, suite: 'sim')
# A replay foresaw a skip by the vote of a disk that was then replaced.
test('skips_unseated_vote', swarm_skips, args: ['--seed', '982'], env: on_raft, suite: 'sim')
# The same on Simplex, where a statement replaces the disk.
test('skips_restated_seat', swarm_skips, args: ['--seed', '3', '--switch'], env: on_raft, suite: 'sim')
test('raft_skips_200', swarm_skips, protocol: 'tap', env: on_raft + ['SKIPS_FROM=25', 'SKIPS_SEEDS=200'], suite: 'sim',
     timeout: 900)
test('skips_planted', swarm_skips, args: ['--hunt'], protocol: 'tap', env: on_raft, suite: ['sim', 'nightly'], timeout: 1800)
foreach name, args : {'raft_skips_2100': [], 'raft_skips_2100_liar': ['--liar']}
  test(name, swarm_skips, args: args, protocol: 'tap', env: on_raft + ['SKIPS_SEEDS=2100'], suite: ['sim', 'nightly'],
       timeout: 3600)
endforeach
foreach name, source : {'scenario_skips': 'scenarios.c', 'scenario_yielding': 'yielding.c',
                        'scenario_skip_causes': 'causes.c'}
  exe = executable(name, source, 'jobs.c', 'outcomes.c', 'scenario_bed.c', 'senders.c', include_directories: inc,
                   dependencies: [mosaik_dep, sim_dep, cmocka_dep])
  test(name, exe, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 600)
endforeach
test('simplex_skips_sample', swarm_skips, protocol: 'tap', suite: 'sim', timeout: 900)
test('simplex_skips_1000', swarm_skips, protocol: 'tap', env: ['SKIPS_SEEDS=1000'],
     suite: ['sim', 'nightly'], timeout: 3600)
test('simplex_skips_200_liar', swarm_skips, args: ['--liar'], protocol: 'tap', env: ['SKIPS_SEEDS=200'],
     suite: ['sim', 'nightly'], timeout: 3600)
test('skips_rules', executable('skips_rules', 'jobs.c', 'outcomes.c', 'rules.c', 'senders.c',
                               '../liars/signatures.c', '../liars/usurp.c', include_directories: inc,
                               dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures),
     protocol: 'tap', env: on_raft, suite: 'sim', timeout: 600)
test('skips_switch', swarm_skips, args: ['--switch'], protocol: 'tap', env: on_raft + ['SKIPS_SEEDS=40'], suite: 'sim', timeout: 900)
foreach prefix, ordering : {'raft_': on_raft, 'simplex_': []}
  test(prefix + 'skips_preempted', swarm_skips, protocol: 'tap', env: ordering + ['SIM_PREEMPT=1', 'SKIPS_SEEDS=16'],
       suite: 'sim', timeout: 900)
  test(prefix + 'skips_preempted_1000', swarm_skips, protocol: 'tap', env: ordering + ['SIM_PREEMPT=1', 'SKIPS_SEEDS=1000'],
       suite: ['sim', 'nightly'], timeout: 3600)
endforeach
# A liar made the others retry, and one voted only while the rest ran the rule again.
test('skips_alternating_votes', swarm_skips, args: ['--seed', '89'], env: ['SIM_PREEMPT=1'],
     suite: ['sim', 'nightly'], timeout: 300)
