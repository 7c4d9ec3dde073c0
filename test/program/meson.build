# Commands through the program itself, judged by what shares no code with it: test_NAME.py, with these
# programs.
program_tests = {
  'attest': [coalition_exe],
  'care': [coalition_exe],
  'catalog': [coalition_exe],
  'check': [coalition_exe],
  'get': [coalition_exe],
  'handshake': [coalition_exe],
  'mistakes': [coalition_exe],
  'newcomer': [coalition_exe],
  'node_directory': [coalition_exe],
  'operator': [coalition_exe],
  'pins': [coalition_exe],
  'compose': [coalition_exe],
  'shelf': [coalition_exe, shelf_exe],
  'stream': [coalition_exe],
  'ticks': [ticks_exe],
  'up': [coalition_exe],
  'up_cards': [coalition_exe],
  'urls': [coalition_exe],
}
foreach name, programs : program_tests
  test('program_' + name, python, args: [apart, files('test_' + name + '.py')] + programs,
       protocol: 'tap', suite: 'program', timeout: 300)
endforeach
if python_loads_library
  test('program_expect', python, args: [apart, files('test_expect.py'), coalition_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'],
       protocol: 'tap', suite: 'program', timeout: 300)
  test('program_errors', python, args: [apart, files('test_errors.py'), coalition_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'],
       protocol: 'tap', suite: 'program', timeout: 300)
endif
test('host_names', executable('test_host_names', 'test_host_names.c', include_directories: [inc, '../../programs/coalition'],
                              dependencies: [program_dep, jansson_dep, cmocka_dep]),
     protocol: 'tap', env: 'CMOCKA_MESSAGE_OUTPUT=TAP', suite: 'unit')
# For the tests of state machines outside the tree.
twins_archive = static_library('coalition_twins', '../organisms/twins.c', install: true,
  dependencies: headers_dep.partial_dependency(includes: true, compile_args: true))
install_headers('../organisms/twins.h', subdir: 'coalition/organisms')
# `meson install --no-rebuild` fails unless all of these are built.
installed_targets = [coalition_exe, run_exe, wire, mosaik_lib, organisms_lib, mosaik_ffi, program_archives, twins_archive]
test('install', python, args: [files('test_install.py'), coalition_exe, meson.project_build_root(),
     get_option('b_sanitize')] + cc.cmd_array(),
     depends: installed_targets, env: harness_env, protocol: 'tap',
     suite: 'program', timeout: 300)
test('installed_demos', python, args: [apart, files('test_demos.py'), coalition_exe, meson.project_build_root(),
     get_option('b_sanitize')] + cc.cmd_array(),
     depends: installed_targets, protocol: 'tap',
     suite: 'program', timeout: 600)
test('packages', python, args: [files('test_packages.py'), coalition_exe], env: harness_env, protocol: 'tap',
     suite: ['program', 'long'], timeout: 300)
test('toolchain', python, args: files('test_toolchain.py'), env: harness_env, protocol: 'tap', suite: 'program', timeout: 300)
test('source_install', python, args: [files('test_source_install.py'), coalition_exe], env: harness_env, protocol: 'tap',
     suite: 'program', timeout: 300)
test('source_install_offline', python, args: [files('test_source_install.py'), coalition_exe], env: harness_env + 'TEST_PACKAGES=1',
     protocol: 'tap', suite: ['program', 'long'], timeout: 300)
test('wheel', python, args: [apart, files('test_wheel.py'), coalition_exe], depends: mosaik_ffi, protocol: 'tap',
     suite: 'program', timeout: 300)
outside_args = [coalition_exe, meson.project_build_root(), get_option('b_sanitize')] + cc.cmd_array()
test('projects', python, args: [apart, files('test_projects.py'), outside_args], depends: installed_targets,
     protocol: 'tap', suite: 'program', timeout: 300)
own_carry_args = [apart, files('test_own_carry.py'), outside_args]
own_carry_env = ['PYTHONPATH=' + meson.project_source_root() / 'clients/rotation/test']
test('own_carry', python, args: own_carry_args, env: own_carry_env + ['LANGUAGE_OF_PROJECT=c'],
     depends: installed_targets, protocol: 'tap', suite: 'program', timeout: 600)
if get_option('b_sanitize') == 'none' # the page builds with its own flags
  test('page_organism', python, args: [apart, files('../docs/test_organism.py'), outside_args],
       env: ['LANGUAGES=c python'], depends: installed_targets, protocol: 'tap', suite: 'program', timeout: 900)
  # Not in a network of its own, since cargo may have to download.
  test('rust_own_carry', python, args: [files('test_own_carry.py'), outside_args],
       env: ['PYTHONPATH=' + ':'.join([harness, meson.project_source_root() / 'clients/rotation/test']), 'PYTHONDONTWRITEBYTECODE=1',
             'LANGUAGE_OF_PROJECT=rust', 'COALITION_LIB_DIR=' + meson.project_build_root() / 'src/ffi',
             'CARGO_TARGET_DIR=' + meson.project_build_root() / 'test/rust/target'],
       depends: installed_targets, protocol: 'tap', suite: 'rust', timeout: 900)
  test('rust_page_organism', python, args: [files('../docs/test_organism.py'), outside_args],
       env: harness_env + ['LANGUAGES=rust', 'CARGO_TARGET_DIR=' + meson.project_build_root() / 'test/rust/target'],
       depends: installed_targets, protocol: 'tap', suite: 'rust', timeout: 900)
endif
test('status_health', executable('test_status_health', 'test_status_health.c', include_directories: [inc, '../../programs/coalition'],
                                 dependencies: [program_dep, jansson_dep, cmocka_dep]),
     protocol: 'tap', env: 'CMOCKA_MESSAGE_OUTPUT=TAP', suite: 'unit')
