# These skip without the engine.
foreach name : ['files', 'guests', 'limits', 'reuse', 'yields']
  test('wasm_' + name, executable('test_' + name, 'test_' + name + '.c', 'wasm_bed.c',
                                  name == 'limits' ? [root / 'test/unit/proof_bed.c'] : [], c_args: '-DWASM_BED_ROOT="@0@"'.format(root),
                                  include_directories: organisms_test_inc, dependencies: [organisms_dep, cmocka_dep]),
       protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
endforeach
test('live_wasm_engines', python, args: [apart, files('live_engines.py'), coalition_exe, clock_shift],
     env: organisms_path, protocol: 'tap', suite: ['live', 'services'], timeout: 600)
test('interop_wasm_patch', python, args: [apart, files('live_engines.py'), coalition_exe, clock_shift, 'patch'],
     env: organisms_path, protocol: 'tap', suite: 'interop', timeout: 600)
test('live_wasm_sandbox', python, args: [apart, files('live_sandbox.py'), coalition_exe], depends: mosaik_ffi,
     env: python_env + organisms_path, protocol: 'tap', suite: ['live', 'services'], timeout: 600)
test('live_wasm_turns', python, args: [apart, files('live_turns.py'), coalition_exe], env: [organisms_path],
     protocol: 'tap', suite: ['live', 'services'], timeout: 600)
foreach name, long : {'live_wasm_bursts': '0', 'live_wasm_bursts_full': '1'}
  test(name, python, args: [apart, files('live_bursts.py'), payments_exe], env: [organisms_path, 'TEST_LONG=' + long],
       protocol: 'tap', suite: ['live', 'services'] + (long == '1' ? ['nightly'] : []), timeout: 1800)
endforeach
test('live_wasm_limits', python, args: [apart, files('live_limits.py'), coalition_exe], env: [organisms_path],
     protocol: 'tap', suite: ['live', 'services'], timeout: 300)
