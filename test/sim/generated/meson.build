swarm_generated = executable('swarm_generated',
  'alter.c', 'askers.c', 'counter.c', 'floods.c', 'kinds.c', 'message.c', 'plan.c', 'run.c', 'sending.c', 'serving.c', 'swarm.c',
  'trial.c', 'users.c', 'verdict.c', 'vouching.c', '../liars/arbitrary.c', '../liars/signatures.c', '../../fuzz/datum.c', '../../fuzz/random.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep],
  link_args: [cheap_signatures,
              '-Wl,--wrap=mk_conv_send,--wrap=mk_conv_sendv,--wrap=mk_conv_send_datum,--wrap=mk_exec_accept,--wrap=mk_admit_sign',
              '-Wl,--wrap=mk_serve_accept'])
foreach name, args : {'four': ['4', '1', '100'], 'seven': ['7', '1', '15'], 'scenarios': ['--scenarios', files('scenarios.txt')]}
  test('generated_' + name, swarm_generated, args: args, protocol: 'tap', suite: 'sim', timeout: 900)
endforeach
if get_option('buildtype') not in ['release', 'minsize']
  test('generated_planted', swarm_generated, args: ['--hunt'], protocol: 'tap', suite: 'sim', timeout: 1800)
endif
test('generated_steps', python, args: [files('check_steps.py', '../../../src/reader/wire.h', 'kinds.h')], suite: 'sim')
foreach name, args : {'four_1': ['4', '1', '2500'], 'four_2': ['4', '2501', '2500'], 'seven': ['7', '1', '500']}
  test('generated_full_' + name, swarm_generated, args: args, protocol: 'tap', suite: ['sim', 'alone'], timeout: 7200)
endforeach
