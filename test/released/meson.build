# The stored data of every release (README.md).
if python_loads_library
  test('released', python, args: [apart, files('test_released.py'), coalition_exe],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi, protocol: 'tap', suite: 'program', timeout: 600)
  test('released_migration', python, args: [apart, files('test_migration.py'), coalition_exe, fault_disk],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi, protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800,
       is_parallel: false)
endif
if sanitizer == 'none' # they compile and load the libraries without sanitizers
  foreach name : ['22289b03', 'f1e0b37b', '12b695db', '40b40474', '95eec5b0', 'awkward']
    test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe, clock_shift, meson.project_build_root()],
         env: python_env + ['PYTHONPATH=' + root / 'python'], depends: name in ['22289b03', '12b695db'] ? installed_targets : mosaik_ffi,
         protocol: 'tap', suite: 'program', timeout: 1800)
  endforeach
  test('released_upgrade_society', python, args: [apart, files('test_upgrade_society.py'), coalition_exe, clock_shift],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
endif
test('released_upgrade_simplex', python, args: [apart, files('test_upgrade_simplex.py'), coalition_exe, fault_disk],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
subdir('2ab77541c')

# Rolling upgrades. They build the last release from git, which takes minutes.
foreach name, more : {'upgrade': [], 'upgrade_far': [wire], 'upgrade_hosts': []}
  test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe, more],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endforeach
foreach name : python_loads_library ? ['upgrade_four', 'upgrade_python', 'upgrade_units'] : []
  test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endforeach
if sanitizer == 'none' # a sanitizer must be the first preloaded library
  foreach seed : range(1, 11)
    test(f'team_year_@seed@', python, args: [apart, files('../team/test_team_year.py'), coalition_exe, clock_shift],
         env: f'MK_SEED=@seed@', depends: mosaik_ffi, protocol: 'tap', suite: ['live', 'long'], timeout: 1800)
  endforeach
  foreach seed : range(1, 6)
    test(f'operators_year_@seed@', python,
         args: [apart, files('../operators/test_operators_year.py'), coalition_exe, clock_shift, slow_sync, generated_ffi],
         env: f'MK_SEED=@seed@', depends: mosaik_ffi, protocol: 'tap', suite: ['live', 'long'], timeout: 3600)
  endforeach
endif
test('operators_verdict', python, args: files('../operators/test_verdict.py'), env: harness_env, protocol: 'tap', suite: 'program')
