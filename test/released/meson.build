# Data and programs of released builds (../shared/released), against an installation of this one.
test('released', python,
     args: [apart, files('test_released.py'), coalition_exe, meson.project_build_root(),
            get_option('b_sanitize')] + cc.cmd_array(),
     depends: [mosaik_lib, organisms_lib, mosaik_ffi], protocol: 'tap', suite: 'program', timeout: 600)
# The releases' own checks. Each runs four committees at once and has a deadline, so it runs alone.
test('released_checks', python,
     args: [files('test_checks.py'), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
     depends: [mosaik_lib, organisms_lib, mosaik_ffi], protocol: 'tap', suite: ['program', 'heavy'],
     is_parallel: false, timeout: 600)
# They build each release from git, which takes minutes.
foreach name : ['upgrade', 'upgrade_chronicle', 'upgrade_trust']
  test('released_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe],
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endforeach
if python_loads_library
  test('released_upgrade_board', python, args: [apart, files('test_upgrade_board.py'), coalition_exe],
       env: python_env + ['PYTHONPATH=' + root / 'python'], depends: mosaik_ffi,
       protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
endif
test('released_upgrade_far', python, args: [apart, files('test_upgrade_far.py'), coalition_exe, wire],
     protocol: 'tap', suite: ['live', 'nightly'], timeout: 1800, is_parallel: false)
