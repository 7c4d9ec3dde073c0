test('live_origins', python, args: [apart, files('live_origins.py'), coalition_exe], protocol: 'tap', suite: 'live', timeout: 300)
test('live_address', python, args: [apart, files('live_address.py'), coalition_exe], protocol: 'tap', suite: 'live', timeout: 300)
# The npm package. These are skipped without the module's compiler.
if python_loads_library
  foreach name : ['live_module', 'live_package', 'live_package_bank', 'live_package_tools']
    test(name, python, args: [apart, files(name + '.py'), coalition_exe, meson.project_build_root() / 'client'],
         env: python_env + ['MOSAIK_LIBRARY=' + dishonest_ffi.full_path(), 'PYTHONPATH=' + root / 'python' + ':' + root / 'test/page'],
         depends: dishonest_ffi, protocol: 'tap', suite: 'live', timeout: 1800)
  endforeach
  test('live_package_live', python, args: [apart, files('live_package_live.py'), coalition_exe, meson.project_build_root() / 'client'],
       env: python_env + ['MOSAIK_LIBRARY=' + dishonest_ffi.full_path(), 'PYTHONPATH=' + root / 'python' + ':' + root / 'test/page'],
       depends: dishonest_ffi, protocol: 'tap', suite: 'live', timeout: 1800)
  test('live_idle_tabs', python, args: [apart, files('live_idle_tabs.py'), coalition_exe, meson.project_build_root() / 'client'],
       env: python_env + ['MOSAIK_LIBRARY=' + dishonest_ffi.full_path(), 'PYTHONPATH=' + root / 'python' + ':' + root / 'test/page'],
       depends: dishonest_ffi, protocol: 'tap', suite: ['live', 'nightly'], timeout: 3600)
endif
