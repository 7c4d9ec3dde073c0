# Clients that record histories, against the committee of the benchmarks or one of registers_node.
history_clients = executable('history_clients', 'history_clients.c', 'history_transaction.c', 'registers.c', '../../bench/kv.c',
  include_directories: [inc, include_directories('..', '../../bench', '../..')],
  dependencies: [mosaik_dep])
registers_node = executable('registers_node', '../../bench/kv_node.c', 'registers.c',
  c_args: ['-DKV_MACHINE=registers_machine_new'], dependencies: measure_dep)
# Accounts in which one lost write among millions shows (ledger.h).
ledger_node = executable('ledger_node', '../../bench/kv_node.c', '../../bench/kv.c', 'ledger.c',
  c_args: ['-DKV_MACHINE=ledger_machine_new'],
  include_directories: [inc, include_directories('../../bench')], dependencies: [mosaik_dep])
ledger_clients = executable('ledger_clients', 'ledger_clients.c', 'ledger.c', '../../bench/kv.c',
  include_directories: [inc, include_directories('../../bench', '../..')],
  dependencies: [mosaik_dep])
# Programs of other ages: the same objects, but for the one that says which protocols are spoken.
ages = []
foreach age : ['before', 'far', 'previous']
  ages += executable('coalition-' + age, '../versions/' + age + '.c',
                     objects: coalition_objects,
                     include_directories: inc,
                     dependencies: [organisms_dep, mosaik_dep, jansson_dep])
endforeach
faulty_wraps = []
foreach name : ['mk_seals_turn', 'mk_group_stall', 'mk_group_writes_blocked']
  faulty_wraps += '-Wl,--wrap=' + name
endforeach
faulty_member = executable('coalition-faulty', 'faulty_member.c', objects: coalition_objects, link_args: faulty_wraps,
                           include_directories: inc, dependencies: [organisms_dep, mosaik_dep, jansson_dep])

# Real processes, sockets, TLS and kill -9: live_NAME.py, with the program and these others. Each has a
# network of its own (harness/apart.py), so they run side by side.
live_tests = {
  'addresses': [],
  'damage': [],
  'disks': [kv_node, history_clients, fault_disk, clock_shift, kv_load],
  'distance': [wire],
  'evidence': [],
  'finish': [ages[2]],
  'forks': [wire, clock_shift],
  'history': [kv_node, history_clients],
  'handover': [],
  'host_changes': [],
  'install': [kv_node, kv_load],
  'journal': [],
  'kills': [],
  'lan': [],
  'leases': [kv_node, history_clients, wire, clock_shift],
  'ledger': [ledger_node, ledger_clients, fault_disk],
  'members': [],
  'metrics': [],
  'newcomer': [],
  'owners': [],
  'quorum': [],
  'removal': [],
  'replicas': [],
  'retire': [],
  'roster_changes': [],
  'rosters': [],
  'soak': [ledger_node, ledger_clients],
  'stalls': [faulty_member],
  'stop_costs': [],
  'tdx': [],
  'tickets': [],
  'timeouts': [clock_shift],
  'upgrade_edges': [],
  'upgrades': [],
  'versions': [ages[0], ages[1]],
  'wire': [kv_node, history_clients, wire],
  'withdrawal': [],
}
foreach name, programs : live_tests
  variants = name in ['ledger', 'soak'] ? {'': [], '_trust': ['KV_TRUST=1']} : {'': []}
  variants += name == 'withdrawal' ? {'_raft': ['TRUST_ALL=1']} : {}
  foreach suffix, variables : variants
    test('live_' + name + suffix, python,
         args: [apart, files('live_' + name + '.py'), coalition_exe] + programs, env: variables,
         protocol: 'tap', suite: name == 'soak' ? ['live', 'nightly'] : 'live', timeout: 600)
  endforeach
endforeach
foreach suffix, variables : {'': [], '_trust': ['KV_TRUST=1']}
  # A shorter soak cannot tell whether memory is flat.
  test('long_soak' + suffix, python, args: [apart, files('live_soak.py'), coalition_exe] + live_tests['soak'],
       env: variables + 'SOAK_MINUTES=40', protocol: 'tap', suite: ['live', 'long'], is_parallel: false, timeout: 3600)
  foreach part : range(1, 11)
    test(f'long_writes@suffix@_@part@', python, args: [apart, files('live_ledger.py'), coalition_exe] + live_tests['ledger'],
         env: variables + ['LEDGER_WRITES=1000000', 'LEDGER_FAULT_S=0.15'], protocol: 'tap', suite: ['live', 'long'],
         is_parallel: false, timeout: 3600)
  endforeach
endforeach
test('live_programs', python, args: [apart, files('live_programs.py'), coalition_exe], protocol: 'tap', suite: 'live',
     env: python_env + ['PYTHONPATH=' + root / 'python'], timeout: 600)
compiled_counts = executable('compiled_counts', 'compiled_counts.c', dependencies: program_dep)
test('live_programs_compiled', python, args: [apart, files('live_programs_compiled.py'), coalition_exe, compiled_counts], protocol: 'tap',
     suite: 'live', timeout: 600)
foreach mode : ['raft', 'simplex', 'alone']
  test('live_deleted_' + mode, python, args: [apart, files('live_deleted.py'), coalition_exe, mode], protocol: 'tap',
       suite: 'live', timeout: 600)
endforeach
foreach name, variables : {'raft': [], 'leases': ['KV_LEASES=1'], 'simplex': ['KV_TRUST=1']}
  test('porcupine_' + name, python,
       args: [apart, files('live_porcupine.py'), coalition_exe, registers_node, registers_dishonest, history_clients, wire, fault_disk],
       env: variables, protocol: 'tap', suite: ['live', 'long'], timeout: 900)
endforeach
test('live_slow_host', python, args: [apart, files('../dishonest/live_slow_host.py'), coalition_exe, dishonest_exe, fault_disk],
     protocol: 'tap', suite: 'live', timeout: 600)
if python_loads_library
  foreach group : ['own', 'services']
    test('live_starts_' + group, python, args: [apart, files('live_starts.py'), coalition_exe, group], depends: mosaik_ffi,
         env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 600)
  endforeach
  test('live_poll_module', python,
       args: [apart, files('live_poll_module.py'), coalition_exe, meson.project_build_root(),
              get_option('b_sanitize')] + cc.cmd_array(),
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: installed_targets,
       protocol: 'tap', suite: 'live', timeout: 900)
  foreach name : ['headroom', 'lost_majority', 'native_to_module']
    test('live_' + name, python, args: [apart, files('live_' + name + '.py'), coalition_exe],
         env: python_env + ['PYTHONPATH=' + root / 'python'], depends: [mosaik_ffi],
         protocol: 'tap', suite: 'live', timeout: 600)
  endforeach
endif
