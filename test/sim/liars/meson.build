swarm_liars = executable('swarm_liars',
  'audit.c', 'faces.c', 'ledger.c', 'lies.c', 'signatures.c', 'swarm.c', 'usurp.c', 'writers.c',
  'life.c', 'life_forks.c', 'life_honest.c', 'life_removal.c', 'life_simplex.c', 'life_steps.c',
  'arbitrary.c', 'bounds.c', 'tactics.c', '../../fuzz/datum.c', '../../fuzz/random.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep],
  link_args: [cheap_signatures, '-Wl,--wrap=mk_simplex_new,--wrap=mk_member_send,--wrap=mk_member_send_all'])
foreach mode : ['four', 'seven', 'three', 'honest', 'switch']
  test('liars_raft_' + mode, swarm_liars, args: [mode], env: ['SIM_RAFT=1'], protocol: 'tap', suite: 'sim', timeout: 900)
  if mode != 'four'
    test('liars_raft_' + mode + '_full', swarm_liars, args: [mode, '--full'], env: ['SIM_RAFT=1'], protocol: 'tap',
         suite: ['sim', 'long'], timeout: 14400)
  endif
endforeach
# All its seeds would take more than an hour. Each part must meet every rare event.
foreach first : range(1, 10000, 2500)
  test(f'liars_raft_four_from_@first@', swarm_liars, args: ['four', '--full'], protocol: 'tap', suite: ['sim', 'long'], timeout: 14400,
       env: ['SIM_RAFT=1', f'LIARS_FROM=@first@', 'LIARS_SEEDS=@0@'.format(first + 2499)])
endforeach
foreach mode : ['four', 'seven', 'three']
  test('liars_simplex_' + mode, swarm_liars, args: [mode], protocol: 'tap',
       suite: 'sim', timeout: 900)
  test('liars_simplex_' + mode + '_full', swarm_liars, args: [mode, '--full'],
       protocol: 'tap', suite: ['sim', 'long'], timeout: 14400)
endforeach
test('liars_simplex_honest', swarm_liars, args: ['honest'], protocol: 'tap',
     suite: 'sim', timeout: 900)
# A liar withheld its block from one member, and then ignored that member's request for it.
test('liars_simplex_sample', swarm_liars, args: ['four', '--seed', '30'], suite: 'sim')
# Two members fetched a snapshot, since the others had already dropped a block that a liar withheld.
test('liars_simplex_dropped_block', swarm_liars, args: ['seven', '--seed', '750'],
     suite: ['sim', 'nightly'], timeout: 300)
# A member that had confirmed a removal sealed a first Seat of the ended epoch when its pause was over.
test('liars_late_seal', swarm_liars, args: ['four', '--seed', '5377'], env: ['SIM_RAFT=1'], suite: 'sim')
test('liars_planted', swarm_liars, args: ['four', '--hunt'], env: ['SIM_RAFT=1'], protocol: 'tap', suite: ['sim', 'nightly'],
     timeout: 900)
