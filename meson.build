project('coalition', 'c', 'cpp',
  version: '0.3.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['c_std=c17', 'cpp_std=c++17', 'warning_level=2', 'werror=true',
                    'buildtype=debugoptimized', 'b_ndebug=false'])

cc = meson.get_compiler('c')
python = find_program('python3')
add_project_arguments(cc.get_supported_arguments(
  '-D_GNU_SOURCE', '-Wshadow', '-Wvla', '-Wstrict-prototypes', '-Wmissing-prototypes',
  '-Wswitch-enum', '-Wpointer-arith', '-Wundef', '-Wno-missing-field-initializers',
  '-fno-strict-aliasing', '-fvisibility=hidden',
  # Replicas on different processors must round alike.
  '-ffp-contract=off'), language: 'c')
add_project_arguments('-D_GNU_SOURCE', '-Wno-missing-field-initializers', language: 'cpp')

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

# libraft before 0.17.1 commits entries of older terms by counting replicas, and
# raft_step() has the shape we drive since 0.22.
raft_dep = dependency('raft', version: '>=0.22.1', required: false)
if not raft_dep.found()
  error('libraft 0.22.1 or newer is needed (older ones lose committed entries); on Debian 12 it is in bookworm-backports: run `make setup`, which installs it')
endif
uv_dep = dependency('libuv')
ssl_dep = dependency('openssl', version: '>=3.0')
sodium_dep = dependency('libsodium')
secp_dep = dependency('libsecp256k1', version: '>=0.2.0')
jansson_dep = dependency('jansson')
cmocka_dep = dependency('cmocka', required: false)
thread_dep = dependency('threads')

# BLAKE3: the official C sources ship in a Debian package of the Rust crate.
b3dir = run_command('sh', '-c', 'ls -d /usr/share/cargo/registry/blake3-*/c 2>/dev/null | sort -V | tail -1',
                    check: true).stdout().strip()
if b3dir == ''
  error('the C sources of BLAKE3 were not found: install librust-blake3-dev (`make setup`)')
endif
b3_src = [b3dir / 'blake3.c', b3dir / 'blake3_dispatch.c', b3dir / 'blake3_portable.c']
b3_args = ['-w', '-include', meson.project_source_root() / 'src/crypto/blake3_names.h']
if host_machine.cpu_family() == 'x86_64'
  foreach f : ['sse2', 'sse41', 'avx2', 'avx512']
    b3_src += b3dir / ('blake3_' + f + '_x86-64_unix.S')
  endforeach
else
  b3_args += ['-DBLAKE3_USE_NEON=0']
endif
blake3_dep = declare_dependency(
  link_with: static_library('blake3', b3_src, c_args: b3_args,
                            override_options: ['werror=false', 'warning_level=0', 'optimization=3',
                                               'b_sanitize=none']),
  include_directories: include_directories(b3dir, is_system: true))

inc = include_directories('include', 'src')
mosaik_src = []
foreach layer : ['base', 'codec', 'crypto', 'env', 'uv', 'net', 'attest', 'emulator', 'discovery',
                 'tickets', 'witness', 'store', 'consensus', 'collections', 'state', 'reader',
                 'group', 'streams',
                 'http', 'node', 'issuance', 'coalition', 'linear']
  subdir('src' / layer)
endforeach
mosaik_lib = static_library('mosaik', mosaik_src, include_directories: inc, install: true,
  dependencies: [raft_dep, uv_dep, ssl_dep, sodium_dep, secp_dep, jansson_dep, http_parser_dep, blake3_dep, thread_dep])
mosaik_dep = declare_dependency(link_with: mosaik_lib, include_directories: inc,
  dependencies: [raft_dep, uv_dep, ssl_dep, sodium_dep, secp_dep, jansson_dep, blake3_dep, thread_dep])

subdir('lib')
subdir('clients')
subdir('organisms')
subdir('bench')
subdir('programs')
subdir('src/ffi')
subdir('examples')
subdir('system')
subdir('test')
subdir('python')
subdir('test/organisms') # uses the beds of both
subdir('test/guards')
subdir('test/year')

# What builds outside the tree need (test/program/test_install.py builds so). Both libraries are archives, so who links
# them names what they stand on, too.
install_subdir('include/mosaik', install_dir: get_option('includedir'))
install_subdir('include/coalition', install_dir: get_option('includedir'))
import('pkgconfig').generate(name: 'coalition', filebase: 'coalition',
  description: 'agents that share no authority, coordinating',
  # Tables of hooks gain fields; programs that fill them by position must still compile cleanly.
  extra_cflags: ['-Wno-missing-field-initializers'],
  subdirs: ['.', 'coalition/organisms'],
  requires: ['raft >= 0.22.1', 'libuv', 'openssl >= 3.0', 'libsodium', 'libsecp256k1', 'jansson', 'libutf8proc',
             'expat', 'yaml-0.1', 'libcmark-gfm'],
  libraries: ['-L${libdir}', '-lcoalition_program', '-lcoalition_organisms', '-lmosaik', '-lstdc++', '-lpthread']
             + llhttp_libs + (get_option('b_coverage') ? ['--coverage'] : []))
