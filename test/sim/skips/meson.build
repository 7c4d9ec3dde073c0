swarm_skips = executable('swarm_skips',
  'jobs.c', 'liar.c', 'life.c', 'outcomes.c', 'replays.c', 'senders.c', 'swarm.c',
  '../liars/signatures.c', '../liars/usurp.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures)
test('skips_sample', swarm_skips, protocol: 'tap', suite: 'sim', timeout: 900)
# A snapshot emptied the log of a leader that was handing over.
test('skips_emptied_log', swarm_skips, args: ['--seed', '933'], suite: 'sim')
# Two doubts began at one reading of the clock.
test('skips_one_instant', swarm_skips, args: ['--seed', '1708'], suite: 'sim')
# A skip made void what a member had completed after it, and its disk was replayed just then.
test('skips_void_completion', swarm_skips, args: ['--seed', '520', '--liar'], suite: 'sim')
# A member was offered a snapshot that ends where its own log has an entry of a later term.
test('skips_later_term', swarm_skips, args: ['--seed', '571', '--liar'], suite: 'sim')
# A rewind abandoned a snapshot that was nearly written, and the member took another at the same index.
test('skips_second_snapshot', swarm_skips, args: ['--seed', '1590', '--liar'], suite: 'sim')
# A replay foresaw a skip by the vote of a disk that was then replaced.
test('skips_unseated_vote', swarm_skips, args: ['--seed', '982'], suite: 'sim')
test('skips_200', swarm_skips, protocol: 'tap', env: ['SKIPS_FROM=25', 'SKIPS_SEEDS=200'], suite: ['sim', 'heavy'],
     timeout: 900)
test('skips_planted', swarm_skips, args: ['--hunt'], protocol: 'tap', suite: ['sim', 'nightly'], timeout: 1800)
foreach name, args : {'skips_2100': [], 'skips_2100_liar': ['--liar']}
  test(name, swarm_skips, args: args, protocol: 'tap', env: ['SKIPS_SEEDS=2100'], suite: ['sim', 'nightly'],
       timeout: 3600)
endforeach
foreach name, source : {'scenario_skips': 'scenarios.c', 'scenario_yielding': 'yielding.c'}
  exe = executable(name, source, 'jobs.c', 'outcomes.c', 'scenario_bed.c', 'senders.c', include_directories: inc,
                   dependencies: [mosaik_dep, sim_dep, cmocka_dep])
  test(name, exe, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 600)
  test('simplex_' + name, exe, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'SIM_SIMPLEX=1'],
       suite: ['sim', 'heavy'], timeout: 600)
endforeach
test('simplex_skips_sample', swarm_skips, protocol: 'tap', env: ['SIM_SIMPLEX=1'], suite: 'sim', timeout: 900)
test('simplex_skips_1000', swarm_skips, protocol: 'tap', env: ['SIM_SIMPLEX=1', 'SKIPS_SEEDS=1000'],
     suite: ['sim', 'nightly'], timeout: 3600)
test('simplex_skips_200_liar', swarm_skips, args: ['--liar'], protocol: 'tap', env: ['SIM_SIMPLEX=1', 'SKIPS_SEEDS=200'],
     suite: ['sim', 'nightly'], timeout: 3600)
test('skips_rules', executable('skips_rules', 'jobs.c', 'outcomes.c', 'rules.c', 'senders.c',
                               '../liars/signatures.c', '../liars/usurp.c', include_directories: inc,
                               dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures),
     protocol: 'tap', suite: 'sim', timeout: 600)
test('skips_switch', swarm_skips, args: ['--switch'], protocol: 'tap', env: ['SKIPS_SEEDS=40'], suite: ['sim', 'heavy'], timeout: 900)
foreach prefix, ordering : {'': [], 'simplex_': ['SIM_SIMPLEX=1']}
  test(prefix + 'skips_preempted', swarm_skips, protocol: 'tap', env: ordering + ['SIM_PREEMPT=1', 'SKIPS_SEEDS=16'],
       suite: 'sim', timeout: 900)
  test(prefix + 'skips_preempted_1000', swarm_skips, protocol: 'tap', env: ordering + ['SIM_PREEMPT=1', 'SKIPS_SEEDS=1000'],
       suite: ['sim', 'nightly'], timeout: 3600)
endforeach
# A liar made the others retry, and one voted only while the rest ran the rule again.
test('skips_alternating_votes', swarm_skips, args: ['--seed', '89'], env: ['SIM_SIMPLEX=1', 'SIM_PREEMPT=1'],
     suite: ['sim', 'nightly'], timeout: 300)
