# Each folder adds its programs; `meson test` runs them all (tools/run-tests).
subdir('static')
if cmocka_dep.version().version_compare('<1.1.6')
  cmocka_skip = static_library('cmocka_skip', 'unit/cmocka_skip.c', dependencies: cmocka_dep)
  cmocka_dep = declare_dependency(dependencies: cmocka_dep, link_with: cmocka_skip, link_args: '-Wl,-u,print_message')
endif
# A library of test code takes headers_dep, and a test program product_dep. With the shared library, an edit of the
# product links no test again unless its symbols change. A test that wraps or replaces a function needs the archives,
# organisms_dep or mosaik_dep, instead.
headers_dep = declare_dependency(include_directories: [inc, organisms_inc], dependencies: mosaik_needs + expat_dep)
product_dep = organisms_dep
if share_with_tests
  product_dep = declare_dependency(dependencies: headers_dep,
    link_with: shared_library('product', link_whole: [mosaik_lib, organisms_lib], dependencies: expat_dep,
                              link_args: '-Wl,-Bsymbolic-functions'))
endif
# Runs a test in a network of its own, so that tests may choose ports side by side. It puts harness/ on
# PYTHONPATH; a test that runs without it takes harness_env.
harness = root / 'harness'
apart = ['-S', files('../harness/apart.py')] # it needs no packages, and looking for them takes most of its time
harness_env = ['PYTHONPATH=' + harness, 'PYTHONDONTWRITEBYTECODE=1']
# For tests that load the library into Python. Under ASan the interpreter must load the sanitizer's runtime first.
python_env = ['MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'COALITION=' + coalition_exe.full_path(),
              'PYTHONDONTWRITEBYTECODE=1']
sanitizer = get_option('b_sanitize')
sanitizers_env = 'MK_SANITIZERS=' + sanitizer
python_env += sanitizers_env
# clang keeps its runtime elsewhere, and an interpreter that is not instrumented makes no sense of TSan.
python_loads_library = sanitizer == 'none' or (sanitizer.contains('address') and cc.get_id() == 'gcc')
if python_loads_library and sanitizer.contains('address')
  found = run_command(cc.cmd_array() + ['-print-file-name=libasan.so'], check: false).stdout().strip()
  python_env += ['LD_PRELOAD=' + found, 'ASAN_OPTIONS=detect_leaks=0']
endif
subdir('sim')
subdir('dishonest')
subdir('dist')
subdir('docs')
subdir('files')
subdir('page')
subdir('browser')
subdir('club')
subdir('accounts')
subdir('wire')
subdir('program')
subdir('released')
subdir('model')
subdir('unit')
subdir('io')
subdir('crypto')
subdir('standards')
subdir('vectors')
subdir('fuzz')
subdir('live')
subdir('calls')
subdir('hosts')
subdir('rust')
subdir('memory')
if host_machine.system() == 'linux'
  test('test_linking', python, args: [files('static/test_linking.py'), meson.project_build_root()], env: harness_env,
       depends: [unit_exes['base'], coalition_exe], protocol: 'tap', suite: 'static', timeout: 300)
endif
