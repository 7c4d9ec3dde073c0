project('coalition', 'c', 'cpp',
  version: '0.7.0',
  license: 'Apache-2.0',
  meson_version: '>=1.4.0',
  # The second standards only let an old compiler reach the check below.
  default_options: ['c_std=c23,c11', 'cpp_std=c++23,c++11', 'warning_level=2', 'werror=true',
                    'buildtype=debugoptimized', 'b_ndebug=false'])

cc = meson.get_compiler('c')
checked = run_command('tools/check-toolchain', 'python3', ' '.join(cc.cmd_array()),
                      ' '.join(meson.get_compiler('cpp').cmd_array()), check: false)
if checked.returncode() != 0
  error(checked.stderr().strip())
endif
# The interpreter itself: a version manager's wrapper would add a tenth of a second to each of hundreds of calls.
python = find_program(run_command('python3', '-c', 'import sys; print(sys.executable)', check: true).stdout().strip())
add_project_arguments(cc.get_supported_arguments(
  '-D_GNU_SOURCE', '-Wshadow', '-Wvla', '-Wstrict-prototypes', '-Wmissing-prototypes',
  '-Wswitch-enum', '-Wpointer-arith', '-Wundef', '-Wno-missing-field-initializers',
  '-fno-strict-aliasing', '-fvisibility=hidden',
  # GCC's `= {0}` otherwise clears only the first member of a union.
  '-fzero-init-padding-bits=unions',
  # Turns on MK_NODISCARD (mosaik/bytes.h), which is off for users' programs.
  '-DMK_CHECK_RESULTS',
  # Lets the linker drop what coalition-run, which runs as root, never calls.
  '-ffunction-sections', '-fdata-sections',
  # Replicas on different processors must round alike.
  '-ffp-contract=off'), language: 'c')
add_project_arguments('-D_GNU_SOURCE', '-Wno-missing-field-initializers', language: 'cpp')
# Nodes and gateways tell builds apart by this id, and not every compiler asks the linker for one.
build_id = cc.get_supported_link_arguments('-Wl,--build-id')
add_project_link_arguments(build_id, language: ['c', 'cpp'])

# Under the sanitizers and at -O3 gcc's flow analysis cries wolf; the plain build keeps these.
if get_option('b_sanitize') != 'none' or get_option('optimization') == '3'
  add_project_arguments(cc.get_supported_arguments(
    '-Wno-format-truncation', '-Wno-format-overflow', '-Wno-maybe-uninitialized',
    '-Wno-stringop-overflow', '-Wno-stringop-overread', '-Wno-array-bounds', '-Wno-nonnull',
    '-Wno-restrict', '-Wno-use-after-free'), language: 'c')
endif
if get_option('fuzz')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: ['c', 'cpp'])
endif

# Bugs that tests plant (src/base/planted.h): never in a release.
if get_option('buildtype') not in ['release', 'minsize']
  add_project_arguments('-DMK_PLANTED_BUGS', language: 'c')
endif

subdir('tools/pinned')
# Packages include the licences of these.
configure_file(output: 'pinned.txt', capture: true, command: [python, '-c', 'import sys; print(*sys.argv[1:])', to_fetch, to_build])
raft_dep = library_deps['raft']
uv_dep = library_deps['uv']
ssl_dep = library_deps['openssl']
sodium_dep = library_deps['sodium']
secp_dep = library_deps['secp256k1']
jansson_dep = library_deps['jansson']
cmocka_dep = dependency(get_option('tests') ? 'cmocka' : '', required: false)
thread_dep = dependency('threads')

# In development builds the tests link one shared library (test/meson.build), so its functions must be visible.
# A test would get a second copy of a pinned library's state, so those builds link statically.
share_with_tests = (get_option('tests') and get_option('buildtype') not in ['release', 'minsize'] and
                    host_machine.system() == 'linux' and to_build == [] and not get_option('fuzz'))
visible = share_with_tests ? ['-fvisibility=default', '-fno-semantic-interposition'] : []
units_tool = [python, files('tools/units')]
# The tool writes the units. Newer versions of Meson accept a file in the build folder only as a declared output.
unit_written = {'command': ['true']}
units_inc = include_directories('.') # a unit names its files from the root

# A release optimises each folder as tools/optimization.txt says. Meson has one level for a target, so the lesser
# efforts are targets of their own, whose objects join the library.
lesser_efforts = {}
by_effort = ['--effort', files('tools/optimization.txt')]
full_effort = []
if get_option('optimization') == '3'
  # zig, which builds the packages, turns on its sanitizer at -O0.
  lesser_efforts = {'light': ['optimization=1'], 'least': [meson.is_cross_build() ? 'optimization=1' : 'optimization=0']}
  full_effort = [by_effort, 'full']
endif

inc = include_directories('include', 'src')
mosaik_src = []
mosaik_generated = []
foreach layer : ['base', 'codec', 'crypto', 'env', 'os', 'uv', 'net', 'attest', 'emulator', 'discovery',
                 'tickets', 'witness', 'store', 'consensus', 'simplex', 'collections', 'state', 'journal', 'reader',
                 'group', 'streams',
                 'http', 'node', 'issuance', 'coalition', 'linear']
  subdir('src' / layer)
endforeach
names = []
foreach file : mosaik_src
  names += fs.parent(file) / fs.name(file)
endforeach
mosaik_units = [units_tool, meson.current_build_dir(), meson.current_source_dir(), ' '.join(names), get_option('units') ? [] : '--apart']
mosaik_needs = [raft_dep, uv_dep, ssl_dep, sodium_dep, secp_dep, jansson_dep, blake3_dep, thread_dep,
                cc.find_library('dl', required: false)]
# src/os/fiber_switch.c does not switch shadow stacks, so the library must not claim to support them.
no_shadow_stack = (cc.get_define('__CET__') in ['2', '3'] ? ['-fcf-protection=none', '-fcf-protection=branch'] : [])
if cc.get_define('__ARM_FEATURE_GCS_DEFAULT') != ''
  no_shadow_stack += '-mbranch-protection=pac-ret+bti'
endif
mosaik_how = {'include_directories': inc, 'c_args': visible + no_shadow_stack,
              'dependencies': [mosaik_needs, http_parser_dep, bls_dep, s2n_dep, toml_dep]}
objects = []
foreach effort, options : lesser_efforts
  sources = []
  foreach name : run_command(mosaik_units, by_effort, effort, check: true).stdout().split()
    sources += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
  endforeach
  objects += static_library('mosaik_' + effort, sources, kwargs: mosaik_how, override_options: options,
                            build_by_default: false).extract_all_objects(recursive: false)
endforeach
sources = []
foreach name : run_command(mosaik_units, full_effort, check: true).stdout().split()
  sources += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
endforeach
mosaik_lib = static_library('mosaik', sources, mosaik_generated, objects: objects, kwargs: mosaik_how, install: true)
mosaik_dep = declare_dependency(link_with: mosaik_lib, include_directories: inc, dependencies: mosaik_needs)

subdir('lib')
subdir('clients')
subdir('organisms')
subdir('clients/host')
subdir('bindings/guest-c')
subdir('python/wasm')
subdir('programs')
subdir('bindings/ffi')
subdir('src/ffi')
if not get_option('tests')
  if meson.is_cross_build()
    subdir('test/vectors')
  endif
  subdir_done()
endif
subdir('bench')
subdir('examples')
subdir('system')
subdir('test')
subdir('python')
subdir('test/organisms') # uses the beds of both
subdir('lib/organism/test')
subdir('lib/wasm/test')
subdir('test/guards')
subdir('test/year')

# What builds outside the tree need (test/program/test_install.py builds so). Both libraries are archives, so who links
# them names what they stand on, too.
install_subdir('include/mosaik', install_dir: get_option('includedir'))
install_subdir('include/coalition', install_dir: get_option('includedir'))
import('pkgconfig').generate(name: 'coalition', filebase: 'coalition',
  description: 'agents that share no authority, coordinating',
  extra_cflags: ['${header_flags}'],
  subdirs: ['.', 'coalition/organisms'] + pkgconfig_subdirs,
  requires: pkgconfig_requires,
  # With PKG_CONFIG_PATH=BUILD/meson-uninstalled, a project builds against this tree.
  unescaped_variables: {'header_flags': '-I${includedir}', 'library_flags': ' '.join(pinned_installed, '-L${libdir}')},
  unescaped_uninstalled_variables: {
    'header_flags': ' '.join(pinned_includes, '-I${srcdir}/') + ' -I${srcdir}/'.join('include', 'lib', 'lib/kit', 'organisms', 'clients'),
    'library_flags': ' '.join(pinned_uninstalled, '-L${prefix} -L${prefix}/organisms -L${prefix}/programs/coalition')},
  libraries: ['${library_flags}', '-lcoalition_program', '-lcoalition_organisms', '-lmosaik', '-lstdc++', '-lpthread', '-ldl']
             + build_id + pkgconfig_libs + (get_option('b_coverage') ? ['--coverage'] : []))
