# What every service is tested for, and the tests that the folders of organisms/ declare.
organisms_test_inc = [inc, include_directories('.', '..', '../unit')]
twins_lib = static_library('twins', 'probe.c', 'script.c', '../fuzz/datum.c', '../fuzz/random.c',
                           include_directories: organisms_test_inc, link_with: twins_archive, dependencies: headers_dep)
sim_committee_lib = static_library('sim_committee', 'sim_committee.c', include_directories: organisms_test_inc,
                                   dependencies: [headers_dep, sim_dep, cmocka_dep])
organisms_beds = [declare_dependency(link_with: [twins_lib, sim_committee_lib]), sim_dep, cmocka_dep]
organisms_test_deps = [organisms_dep, organisms_beds]
organisms_env = ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MK_VECTORS=' + vectors,
                 'MK_ORGANISMS=' + root / 'organisms']

# The folder that `coalition new organism` writes, built as a user would get it. Its list of
# services and of examples takes the place of the library's.
starter = custom_target('starter',
  command: [python, files('make_starter.py'), coalition_exe, root, '@OUTDIR@'],
  output: ['starter_service.c', 'starter_examples.c', 'starter_all.c', 'starter_probes.c',
           'starter_rules.c', 'starter_live.py'])
starter_exe = executable('coalition-starter', starter[0], starter[1], starter[3],
  objects: coalition_objects, dependencies: organisms_test_deps)
organisms_tests += {'services': [files('test_services.c'), starter[0], starter[1], starter[2]],
                    'starter': [starter[0], starter[1], starter[4]]}

organisms_tests += {'issuer_transfer': files('test_issuer_transfer.c')}
organisms_tests += {'entries': files('test_entries.c', '../sim/liars/arbitrary.c')}
organisms_tests += {'issuer': files('test_issuer.c'), 'one_member': files('test_one_member.c')}
organisms_tests += {'duties': files('test_duties.c')}
organisms_tests += {'member_limits': files('test_member_limits.c')}
organisms_tests += {'ed25519': files('test_ed25519.c'), 'trace': files('test_trace.c')}

organisms_hosts = ['rotation_year', 'rotation_outages', 'rotation_abandoned']
organisms_blocking = organisms_hosts + ['trace', 'signer', 'chronicle_history']
foreach name, sources : organisms_tests
  replaces = name in organisms_blocking or name in ['services', 'starter']
  exe = executable('test_' + name, sources, include_directories: organisms_test_inc,
                   dependencies: [name in organisms_hosts ? host_dep : [],
                                  replaces ? organisms_dep : product_dep, organisms_beds],
                   link_args: name in organisms_blocking ? blocking_calls : [])
  test(name, exe, protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
  if name == 'issuer'
    test('year_issuer', exe, protocol: 'tap', env: organisms_env + 'YEAR_LONG=1', suite: 'long', timeout: 1800,
         verbose: true)
  endif
endforeach

organisms_live += {'examples': files('live_examples.py'), 'issuer': files('live_issuer.py')}
organisms_live += {'former_roster': files('../live/live_former_roster.py')}
organisms_live += {'modules': files('live_modules.py')}
organisms_live += {'services_trust': files('live_trust.py')}
organisms_live += {'every_service': files('live_every_service.py')}
organisms_live += {'services_health': files('live_health.py')}
organisms_live += {'clock': files('live_clock.py')}
organisms_live += {'backup': files('live_backup.py')}
organisms_long += {'modules_compilers': files('live_modules_compilers.py')}
organisms_live += {'day_growth': files('../society/test_growth.py')}
organisms_long += {'chain_payouts': files('../chain/long_payouts.py'), 'chain_cancellations': files('../chain/long_cancellations.py')}
if sanitizer == 'none' # its agents load the library into a plain Python
  organisms_long += {'demo_society': files('../society/long_demo.py')}
endif
organisms_live += {'chain_seeds': files('../chain/live_seeds.py')}
organisms_long += {'chain_seeds_200': files('../chain/long_seeds.py')}
organisms_live += {'via': files('../live/live_via.py')}
organisms_live += {'via_nat': files('../live/live_via_nat.py')}
organisms_live += {'nat': files('../live/live_nat.py')}
organisms_interop += {'mosaik_gateway': files('../rust/interop_gateway.py')}
# `make interop` runs these on geth too. docs/development/testing.md says why others need anvil.
organisms_geth = ['evm', 'chronicle', 'settlement', 'lattice', 'lattice_operators', 'lattice_spoilers', 'lattice_hosts',
                  'superchain', 'feed_chain', 'compute_rail', 'bridge_paid', 'searcher_market']
# A live test gets the program as its argument, and can import harness/, the Python package and the demos' stories.
organisms_path = 'PYTHONPATH=' + ':'.join([root / 'python', root / 'demos/market', root / 'demos/society'])
if python_loads_library
  foreach name, script : organisms_live + organisms_long + organisms_interop
    suites = name in organisms_interop ? ['live', 'interop'] : ['live', 'services']
    test('live_' + name, python, args: [apart, script, coalition_exe],
         depends: [wire, mosaik_ffi, run_exe, adaptive_exe, clock_shift, read_proof_exe],
         env: organisms_env + python_env + [organisms_path, 'MK_WIRE=' + wire.full_path(),
                                            'MK_READ_PROOF=' + read_proof_exe.full_path(),
                                            'MK_CLOCK_SHIFT=' + clock_shift.full_path()], protocol: 'tap',
         suite: name in organisms_long ? ['live', 'nightly'] : suites,
         timeout: name in organisms_long + organisms_interop ? 1800 : 600)
    if name in organisms_geth
      test('geth_' + name, python, args: [apart, script, coalition_exe], depends: [wire, mosaik_ffi, run_exe],
           env: organisms_env + python_env + [organisms_path, 'MK_WIRE=' + wire.full_path(), 'EVM_NODE=geth'], protocol: 'tap',
           suite: ['live', 'interop'], timeout: 1800)
    endif
  endforeach
endif
# `make day` runs it for longer.
test('long_day', python, args: [apart, files('../society/day.py'), coalition_exe], depends: [mosaik_ffi, run_exe],
     env: python_env + [organisms_path, 'SLOT=15', 'PATIENCE=180'], protocol: 'tap', suite: ['live', 'long'], is_parallel: false, timeout: 0)
foreach name, args : {
  'service_commands': [files('test_commands.py'), starter_exe],
  'service_manuals': [files('test_manuals.py'), coalition_exe, root / 'organisms'],
  'modules_gate_nobody': [files('test_gate_nobody.py'), coalition_exe],
  'service_up': [files('live_up.py'), starter_exe],
  'starter_live': [starter[5], starter_exe],
  'starter_manual': [files('test_manuals.py'), starter_exe, meson.current_build_dir() / 'made'],
}
  test(name, python, args: [apart] + args, env: [organisms_path],
       protocol: 'tap', suite: 'program', timeout: 600)
endforeach

# The program with a market that cheats, for `replay` and `check clearing` to catch.
liar_exe = executable('coalition-liar', files('../../organisms/market/test/liar.c'),
  objects: coalition_objects, dependencies: organisms_test_deps,
  link_args: ['-Wl,--wrap=market_clear', '-Wl,--wrap=mk_map_insert'])
test('live_liar', python, args: [apart, files('../../organisms/market/test/live_liar.py'), liar_exe, coalition_exe],
     env: [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
