# The crate rust/coalition. These need Rust and crates.io.
rust_env = harness_env + ['COALITION=' + coalition_exe.full_path(),
                          'COALITION_LIB_DIR=' + meson.project_build_root() / 'src/ffi',
                          'CARGO_TARGET_DIR=' + meson.current_build_dir() / 'target']
foreach name : ['cargo', 'fingerprints', 'listings', 'lint']
  test('rust_' + name, python, args: files('test_' + name + '.py'), env: rust_env,
       depends: [coalition_exe, mosaik_ffi], protocol: 'tap', suite: 'rust', timeout: 900)
endforeach
test('rust_organisms', python, env: rust_env, protocol: 'tap', suite: 'rust', timeout: 900,
     args: [files('test_organisms.py'), coalition_exe, counter_exe], depends: mosaik_ffi)
test('rust_tutorial', python, env: rust_env, protocol: 'tap', suite: 'rust', timeout: 900,
     args: [files('test_tutorial.py'), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
     depends: installed_targets)
test('rust_modules', python, env: rust_env, protocol: 'tap', suite: 'rust', timeout: 900,
     args: [files('test_modules.py'), coalition_exe], depends: mosaik_ffi)
test('rust_history', python, protocol: 'tap', suite: 'rust', timeout: 900,
     env: rust_env + python_env + ['PYTHONPATH=' + ':'.join([harness, root / 'python'])],
     args: [files('test_history.py'), coalition_exe], depends: mosaik_ffi)
test('rust_refusals', python, protocol: 'tap', suite: 'rust', timeout: 900,
     env: rust_env + python_env + ['PYTHONPATH=' + ':'.join([harness, root / 'python'])],
     args: [files('test_refusals.py'), coalition_exe, 'all'], depends: mosaik_ffi)
