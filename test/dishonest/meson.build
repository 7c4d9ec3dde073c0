# A member that lies (lies.h). It is never installed.
dishonest_wraps = []
foreach name : ['mk_simplex_new', 'mk_simplex_free', 'mk_simplex_retire', 'mk_simplex_turn', 'mk_member_send',
                'mk_member_send_late', 'mk_member_send_all', 'mk_net_service', 'mk_exec_say_fault', 'mk_credit_emit']
  dishonest_wraps += '-Wl,--wrap=' + name
endforeach
dishonest_lib = static_library('dishonest', 'ordering.c', 'serving.c', dependencies: headers_dep)
dishonest_exe = executable('coalition-dishonest', 'program.c', 'reporting.c', objects: coalition_objects, link_whole: dishonest_lib,
  link_args: dishonest_wraps + '-Wl,--wrap=mk_code_put_status',
  include_directories: inc, dependencies: [organisms_dep, mosaik_dep, jansson_dep])
# For $MOSAIK_LIBRARY, since a node with rules in Python runs in that interpreter.
dishonest_ffi = shared_library('dishonest_ffi', 'program.c', 'values.c', objects: [mosaik_ffi.extract_all_objects(recursive: false), runtime_objects],
  link_whole: dishonest_lib, link_args: dishonest_wraps + ['-Wl,--wrap=mk_conv_send,--wrap=mk_conv_sendv', '-Wl,--version-script,' + ffi_exports],
  include_directories: inc, dependencies: program_dep)
# A member of the committee whose clients record histories.
registers_dishonest = executable('registers_dishonest', '../../bench/kv_node.c', '../live/registers.c', 'program.c', 'values.c', 'answers.c',
  c_args: ['-DKV_MACHINE=registers_machine_new'], link_whole: dishonest_lib,
  link_args: dishonest_wraps + '-Wl,--wrap=mk_conv_send,--wrap=mk_conv_sendv,--wrap=mk_exec_plain,--wrap=mk_serve_accept',
  include_directories: inc, dependencies: measure_dep)

test('scenario_dishonest',
  executable('scenario_dishonest', 'scenario_dishonest.c', '../sim/liars/signatures.c', include_directories: inc,
             link_whole: dishonest_lib, link_with: readers_lib, dependencies: [mosaik_dep, sim_dep, cmocka_dep],
             link_args: dishonest_wraps + cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_health',
  executable('scenario_health', 'scenario_health.c', '../sim/liars/signatures.c', include_directories: inc,
             link_with: readers_lib, dependencies: [mosaik_dep, sim_dep, cmocka_dep],
             link_args: ['-Wl,--wrap=mk_member_send,--wrap=mk_member_send_late,--wrap=mk_member_send_all'] + cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 300)
foreach name : ['live_health', 'live_dishonest', 'live_dishonest_sizes', 'live_reports']
  test(name, python, args: [apart, files(name + '.py'), coalition_exe, dishonest_exe], protocol: 'tap',
       env: ['PYTHONPATH=' + root / 'test/page'], suite: 'live', timeout: 600)
endforeach
if python_loads_library
  test('live_reports_society', python, args: [apart, files('live_reports_society.py'), coalition_exe, dishonest_exe],
       env: python_env + ['PYTHONPATH=' + root / 'python' + ':' + root / 'test/page'], depends: mosaik_ffi,
       protocol: 'tap', suite: 'live', timeout: 600)
endif
