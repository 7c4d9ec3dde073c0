swarm_generated = executable('swarm_generated',
  'alter.c', 'counter.c', 'floods.c', 'kinds.c', 'message.c', 'plan.c', 'run.c', 'sending.c', 'serving.c', 'swarm.c',
  'trial.c', 'users.c', 'verdict.c', '../liars/arbitrary.c', '../liars/signatures.c', '../../fuzz/datum.c', '../../fuzz/random.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep],
  link_args: [cheap_signatures,
              '-Wl,--wrap=mk_conv_send,--wrap=mk_conv_sendv,--wrap=mk_conv_send_datum,--wrap=mk_exec_accept,--wrap=mk_admit_sign'])
