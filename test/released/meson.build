releases = ['ecab3b9', '22289b03', 'f1e0b37b', '12b695db', '40b40474', '95eec5b0']
# Data and programs of released builds (README.md), against an installation of this one.
test('released', python,
     args: [apart, files('test_released.py'), coalition_exe, meson.project_build_root(),
            get_option('b_sanitize')] + cc.cmd_array(),
     depends: installed_targets, protocol: 'tap', suite: 'program', timeout: 600)
# The releases' own checks. Each runs four committees at once and has a deadline, so it runs alone.
# It runs first, because in a later place the tests before it would have to end while no others start.
test('released_checks', python,
     args: [files('test_checks.py'), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
     depends: installed_targets, protocol: 'tap', suite: ['program', 'checks'],
     is_parallel: false, priority: 4, timeout: 900)
# They build each release from git, which takes minutes.
foreach name : ['upgrade', 'upgrade_archive', 'upgrade_chronicle', 'upgrade_handshake', 'upgrade_import', 'upgrade_members',
                'upgrade_reports', 'upgrade_roster', 'upgrade_tasks', 'upgrade_trust']
  test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endforeach
if python_loads_library
  test('released_upgrade_retention', python, args: [apart, files('test_upgrade_retention.py'), coalition_exe, clock_shift],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
  foreach name : ['upgrade_board', 'upgrade_layouts']
    test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe],
         env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
         protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
  endforeach
endif
foreach commit : ['12b695db', '40b40474', '95eec5b0']
  foreach name : python_loads_library ? ['upgrade_hosts', 'upgrade_python'] : ['upgrade_hosts']
    test('released_' + name + '_' + commit, python, args: [apart, files('test_' + name + '.py'), coalition_exe, commit],
         env: name == 'upgrade_python' ? python_env + ['PYTHONPATH=' + root / 'python'] : [], depends: mosaik_ffi,
         protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
  endforeach
endforeach
if python_loads_library
  test('released_upgrade_answers', python, args: [apart, files('test_upgrade_answers.py'), coalition_exe],
       env: python_env + ['PYTHONPATH=' + root / 'python' + ':' + root / 'test/calls'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
  test('released_upgrade_recovery', python, args: [apart, files('test_upgrade_recovery.py'), coalition_exe], env: python_env,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
  test('released_upgrade_four_95eec5b0', python, args: [apart, files('test_upgrade_four.py'), coalition_exe, '95eec5b0'],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endif
# 0.2.0 has fixed timeouts and no relays, so the newest release does not cover it.
foreach name, commit : {'far': '22289b03', 'far_f1e0b37b': 'f1e0b37b', 'far_12b695db': '12b695db', 'far_40b40474': '40b40474',
                        'far_95eec5b0': '95eec5b0'}
  test('released_upgrade_' + name, python, args: [apart, files('test_upgrade_far.py'), coalition_exe, wire, commit],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endforeach
test('released_upgrade_repositories', python, args: [apart, files('test_upgrade_repositories.py'), coalition_exe],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
test('released_upgrade_private', python, args: [apart, files('test_upgrade_private.py'), coalition_exe],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
if get_option('b_sanitize') == 'none' # a sanitizer must be the first preloaded library
  test('released_upgrade_society', python, args: [apart, files('test_upgrade_society.py'), coalition_exe, clock_shift],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
  test('released_upgrade_files', python, args: [apart, files('test_upgrade_files.py'), coalition_exe, clock_shift],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
  test('team_year', python, args: [apart, files('../team/test_team_year.py'), coalition_exe, clock_shift],
       depends: mosaik_ffi, protocol: 'tap', suite: 'alone', timeout: 1800)
  test('operators_year', python, args: [apart, files('../operators/test_operators_year.py'), coalition_exe, clock_shift, slow_sync, generated_ffi],
       depends: mosaik_ffi, protocol: 'tap', suite: 'alone', timeout: 3600)
endif
if get_option('b_sanitize') == 'none'
  foreach commit : releases
    test('released_differential_' + commit, python, args: [apart, files('test_differential.py'), coalition_exe, clock_shift, commit],
         depends: mosaik_ffi, protocol: 'tap', suite: 'alone', timeout: 3600)
  endforeach
  test('released_differential_finds', python, args: [apart, files('test_differential_finds.py'), coalition_exe, clock_shift],
       protocol: 'tap', suite: 'alone', timeout: 3600)
endif
if python_loads_library
  foreach commit : releases
    test('released_tests_' + commit, python, args: [apart, files('test_old_tests.py'), coalition_exe, commit],
         env: python_env + ['MK_VECTORS=' + root / '../shared/vectors', 'MK_WIRE=' + wire.full_path(),
                            'MK_CLOCK_SHIFT=' + clock_shift.full_path(), 'COUNTER=' + counter_exe.full_path()],
         depends: [mosaik_ffi, wire, clock_shift, counter_exe], protocol: 'tap', suite: 'alone', timeout: 3600)
  endforeach
endif
test('released_upgrade_clocks', python, args: [apart, files('test_upgrade_clocks.py'), coalition_exe],
     env: ['MK_CLOCK_SHIFT=' + clock_shift.full_path()], depends: clock_shift,
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
test('released_upgrade_simplex', python, args: [apart, files('test_upgrade_simplex.py'), coalition_exe, fault_disk],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
test('operators_verdict', python, args: files('../operators/test_verdict.py'), env: harness_env, protocol: 'tap', suite: 'program')
test('released_changelog', python, args: files('test_changelog.py'), protocol: 'tap', suite: 'program')
test('released_upgrade_erasure', python, args: [apart, files('test_upgrade_erasure.py'), coalition_exe],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
# Not in a network of its own, because the release downloads the source of its CPython on the first run.
test('released_upgrade_modules', python, args: [files('test_upgrade_modules.py'), coalition_exe], env: harness_env,
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800)
