# The stored data and the example programs of release 0.7.0 (README.md).
if sanitizer != 'none' # Python and the compiled examples load the libraries without one
  subdir_done()
endif
archive_env = python_env + ['PYTHONPATH=' + root / 'python', 'MK_CLOCK_SHIFT=' + clock_shift.full_path()]
foreach name : ['books', 'accounts', 'hosts', 'checkout', 'browser', 'module']
  test('released_2ab77541c_' + name, python, args: [apart, files('stored_' + name + '.py'), coalition_exe], env: archive_env,
       depends: [mosaik_ffi, clock_shift], protocol: 'tap', suite: 'program', timeout: 1800)
endforeach

archive_examples = [files('examples.py'), coalition_exe, meson.project_build_root(), sanitizer]
test('released_2ab77541c_examples', python, args: [apart, archive_examples, 'poll', 'integrate', 'reference', 'team'], env: archive_env,
     depends: mosaik_ffi, protocol: 'tap', suite: 'program', timeout: 1800)
foreach name : ['bank', 'python', 'c', 'services', 'javascript', 'go', 'typescript']
  test('released_2ab77541c_examples_' + name, python, args: [apart, archive_examples, name], env: archive_env,
       depends: name in ['c', 'services'] ? installed_targets : mosaik_ffi, protocol: 'tap',
       suite: name in ['go', 'typescript'] ? 'interop' : 'program', timeout: 1800)
endforeach
# It enters a network of its own once it has the crates. It shares the compiled ones with test/rust.
test('released_2ab77541c_examples_rust', python, args: [archive_examples, 'rust'],
     env: harness_env + ['CARGO_TARGET_DIR=' + meson.project_build_root() / 'test/rust/target'],
     depends: installed_targets, protocol: 'tap', suite: 'rust', timeout: 1800)
