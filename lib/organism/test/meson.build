# Entered after test/organisms, because these need the program.
test('organism_rules', executable('test_rules', 'test_rules.c', include_directories: organisms_test_inc,
                                  dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('organism_penalties', executable('test_penalties', 'test_penalties.c', include_directories: organisms_test_inc,
                                      dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('organism_reports', executable('test_reports', 'test_reports.c', include_directories: organisms_test_inc,
                                    dependencies: [organisms_dep, organisms_beds]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
faulty_exe = executable('faulty', 'faulty.c', dependencies: program_dep)
test('organism_check', python, args: [apart, files('test_determinism.py'), faulty_exe, counter_exe],
     env: [organisms_path], protocol: 'tap', suite: 'program', timeout: 600)
test('live_organism_failures', python, args: [apart, files('live_failures.py'), faulty_exe],
     env: [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
payments_exe = executable('payments', 'payments.c', dependencies: program_dep)
test('live_organism_bursts', python, args: [apart, files('live_bursts.py'), payments_exe],
     env: [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 900)
revised_exe = executable('revised', 'revised.c', dependencies: program_dep)
foreach name : ['sources', 'upgrade_trials', 'upgrades']
  test('live_organism_' + name, python, args: [apart, files('live_' + name + '.py'), revised_exe],
       env: [organisms_path, sanitizers_env], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endforeach
test('organism_verify', executable('test_verify', 'test_verify.c', root / 'test/unit/proof_bed.c',
                                   include_directories: organisms_test_inc, dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
notary_exe = executable('notary', 'notary.c', dependencies: program_dep)
if python_loads_library
  test('live_organism_proofs', python, args: [apart, files('live_proofs.py'), notary_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('rust_notary', python, args: [files('test_notaries.py'), notary_exe], depends: mosaik_ffi,
       env: rust_env + python_env + ['PYTHONPATH=' + ':'.join([harness, root / 'python', root / 'test/rust'])],
       protocol: 'tap', suite: 'rust', timeout: 900)
endif
if python_loads_library
  test('live_organism_slow', python, args: [apart, files('live_slow.py', 'slow.py')], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endif
runaway_exe = executable('runaway', 'runaway.c', dependencies: program_dep)
runaway_cases = ['commands', 'timer_and_upgrade', 'queries', 'fatal_queries']
foreach name, cases : {'c': runaway_cases, 'rare': ['rare_commands', 'observed'],
                       'alone': ['allowances', 'owner_signals', 'ended_by_others', 'settings'],
                       'restarts': ['one_restart', 'starved']}
  test('live_runaway_' + name, python, args: [apart, files('live_runaway.py'), runaway_exe, cases],
       depends: clock_shift, env: [organisms_path, sanitizers_env, 'MK_CLOCK_SHIFT=' + clock_shift.full_path()], protocol: 'tap',
       suite: ['live', 'services'], timeout: 600)
endforeach
test('live_organism_offline', python, args: [apart, files('live_offline.py'), runaway_exe],
     env: [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
if python_loads_library
  test('live_organism_offline_python', python, args: [apart, files('live_offline.py', 'runaway.py')],
       depends: mosaik_ffi, env: python_env + [organisms_path], protocol: 'tap',
       suite: ['live', 'services'], timeout: 600)
  test('live_runaway_python', python, args: [apart, files('live_runaway.py', 'runaway.py'), runaway_cases, 'leaking_queries'],
       depends: mosaik_ffi, env: python_env + [organisms_path], protocol: 'tap',
       suite: ['live', 'services'], timeout: 600)
  test('rust_runaway', python, args: [files('live_runaway_rust.py'), runaway_cases], depends: mosaik_ffi,
       env: rust_env + python_env + ['PYTHONPATH=' + ':'.join([harness, root / 'python', root / 'test/rust'])],
       protocol: 'tap', suite: 'rust', timeout: 900)
endif
grown_bank_exe = executable('bank', 'bank.c', dependencies: program_dep)
if python_loads_library
  test('live_organism_growth', python, args: [apart, files('live_growth.py'), coalition_exe, grown_bank_exe], depends: mosaik_ffi,
       env: python_env + organisms_path, protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endif
test('rust_bank', python, args: [files('test_banks.py'), grown_bank_exe], depends: mosaik_ffi,
     env: rust_env + ['PYTHONPATH=' + ':'.join([harness, root / 'test/rust'])], protocol: 'tap', suite: 'rust', timeout: 900)
test('live_organism_skips', python, args: [apart, files('live_skips.py'), runaway_exe], depends: clock_shift,
     env: [organisms_path, 'MK_CLOCK_SHIFT=' + clock_shift.full_path()], protocol: 'tap',
     suite: ['live', 'services'], timeout: 600)
test('organism_grown', executable('test_grown', 'test_grown.c', include_directories: organisms_test_inc,
                                  dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('organism_ranges', executable('test_ranges', 'test_ranges.c', include_directories: organisms_test_inc,
                                   dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
scores_exe = executable('scores', 'scores.c', dependencies: program_dep)
if python_loads_library
  test('live_organism_ordered', python, args: [apart, files('live_ordered.py'), scores_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endif
rows_exe = executable('rows', 'rows.c', dependencies: program_dep)
test('live_csv', python, args: [apart, files('live_csv.py'), rows_exe],
     env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
test('live_csv_million', python, args: [apart, files('live_csv.py'), rows_exe, 'million'],
     env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services', 'nightly'], timeout: 1800)
test('rust_scores', python, args: [files('test_scores.py'), scores_exe], depends: mosaik_ffi,
     env: rust_env + ['PYTHONPATH=' + ':'.join([harness, root / 'test/rust'])], protocol: 'tap', suite: 'rust', timeout: 900)
test('program_build', python, args: [files('../../../test/program/test_build.py'), coalition_exe, counter_exe, grown_bank_exe, scores_exe,
                                     executable('edges', '../../../test/program/edges.c', dependencies: program_dep)],
     env: harness_env, protocol: 'tap', suite: 'program', timeout: 900)
test('program_debugging', python, args: [apart, files('../../../test/program/test_debugging.py'), coalition_exe],
     env: harness_env, protocol: 'tap', suite: 'program', timeout: 900)
test('organism_diagnostics', executable('test_diagnostics', 'test_diagnostics.c', include_directories: organisms_test_inc,
                                        dependencies: organisms_test_deps, link_args: blocking_calls),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('scenario_closed',
     executable('scenario_closed', 'scenario_closed.c', root / 'test/sim/journal_bed.c', include_directories: organisms_test_inc,
                dependencies: [organisms_dep, sim_dep, cmocka_dep], link_args: blocking_calls + ['-Wl,--wrap=sim_sock_write']),
     protocol: 'tap', env: organisms_env, suite: 'sim', timeout: 900)
test('scenario_rest',
     executable('scenario_rest', 'scenario_rest.c', include_directories: organisms_test_inc, link_with: readers_lib,
                dependencies: [organisms_dep, sim_dep, cmocka_dep],
                link_args: ['-Wl,--wrap=mk_present_request', '-Wl,--wrap=mk_time_turn']),
     protocol: 'tap', env: organisms_env, suite: 'sim', timeout: 900)
code_bed = static_library('code_bed', 'code_bed.c', include_directories: organisms_test_inc, dependencies: headers_dep)
test('organism_code', executable('test_code', 'test_code.c', include_directories: organisms_test_inc, link_with: code_bed,
                                 dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('organism_consent', executable('test_consent', 'test_consent.c', include_directories: organisms_test_inc, link_with: code_bed,
                                    dependencies: organisms_test_deps, link_args: blocking_calls),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
code_cluster_dep = declare_dependency(sources: 'code_cluster.c', include_directories: organisms_test_inc, link_with: code_bed,
                                      dependencies: [organisms_dep, sim_dep, cmocka_dep], link_args: '-Wl,--wrap=mk_pending_take')
test('scenario_withdrawal', executable('scenario_withdrawal', 'scenario_withdrawal.c', dependencies: code_cluster_dep),
     protocol: 'tap', env: organisms_env, suite: 'sim', timeout: 900)
scenario_code = executable('scenario_code', 'scenario_code.c', dependencies: code_cluster_dep)
test('scenario_code', scenario_code, protocol: 'tap', env: organisms_env, suite: 'sim', timeout: 900)
test('scenario_code_500', scenario_code, protocol: 'tap', env: organisms_env + ['TEST_LONG=1'], suite: ['sim', 'nightly'],
     timeout: 3600)
test('organism_room', executable('test_room', 'test_room.c', link_with: code_bed,
                                 include_directories: organisms_test_inc, dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
test('organism_provenance', executable('test_provenance', 'test_provenance.c', root / 'test/unit/proof_bed.c', link_with: code_bed,
                                       include_directories: organisms_test_inc, dependencies: [organisms_dep, cmocka_dep]),
     protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
if python_loads_library
  test('live_organism_provenance', python, args: [apart, files('live_provenance.py'), coalition_exe], depends: mosaik_ffi,
       env: python_env + organisms_path, protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('program_build_python', python, args: [files('../../../test/program/test_build_python.py'), coalition_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + ':'.join([harness, root / 'python'])], protocol: 'tap', suite: 'program', timeout: 900)
endif
