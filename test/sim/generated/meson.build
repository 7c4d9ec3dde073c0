generated_lib = static_library('generated',
  'alter.c', 'counter.c', 'floods.c', 'kinds.c', 'liar.c', 'message.c', 'pages.c', 'plan.c', 'sending.c', 'serving.c', 'vouching.c',
  '../liars/arbitrary.c', '../../fuzz/datum.c', '../../fuzz/random.c', dependencies: headers_dep)
generated_wraps = ['-Wl,--wrap=mk_conv_send,--wrap=mk_conv_sendv,--wrap=mk_conv_send_datum,--wrap=mk_exec_accept,--wrap=mk_admit_sign',
                   '-Wl,--wrap=mk_serve_accept']
swarm_generated = executable('swarm_generated',
  'askers.c', 'in_simulator.c', 'run.c', 'swarm.c', 'trial.c', 'users.c', 'verdict.c', '../liars/signatures.c',
  include_directories: inc, link_whole: generated_lib, dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures + generated_wraps)
# For $MOSAIK_LIBRARY. It is never installed.
generated_ffi = shared_library('generated_ffi', 'in_node.c', objects: [mosaik_ffi.extract_all_objects(recursive: false), runtime_objects],
  link_whole: generated_lib, include_directories: inc, dependencies: program_dep,
  link_args: generated_wraps + ['-Wl,--wrap=mk_group_open,--wrap=mk_group_close', '-Wl,--version-script,' + ffi_exports])
foreach name, args : {'four': ['4', '1', '100'], 'seven': ['7', '1', '15'], 'scenarios': ['--scenarios', files('scenarios.txt')]}
  test('generated_' + name, swarm_generated, args: args, protocol: 'tap', suite: 'sim', timeout: 900)
endforeach
if get_option('buildtype') not in ['release', 'minsize']
  test('generated_planted', swarm_generated, args: ['--hunt'], protocol: 'tap', suite: 'sim', timeout: 1800)
endif
test('generated_steps', python, args: [files('check_steps.py', '../../../src/reader/wire.h', 'kinds.h')], suite: 'sim')
foreach name, args : {'four_1': ['4', '1', '2500'], 'four_2': ['4', '2501', '2500'], 'seven': ['7', '1', '500']}
  test('generated_full_' + name, swarm_generated, args: args, protocol: 'tap', suite: ['sim', 'long'], timeout: 7200)
endforeach
if python_loads_library
  test('live_generated', python, args: [apart, files('live_generated.py'), coalition_exe, generated_ffi], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
endif
