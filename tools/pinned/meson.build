# Finds each library on the system, or else takes its pinned source (docs/development/dependencies.md).
fs = import('fs')
deps_tool = [python, files('../deps')]
foreach file : ['build.py', 'openssl.py', 'recipes.py', 'sources.py']
  fs.read(file) # so that a change configures again
endforeach
use_system = get_option('libraries') != 'pinned'
library_deps = {}
pkgconfig_requires = []
pkgconfig_libs = []
pkgconfig_subdirs = []
pinned_installed = []
pinned_uninstalled = []
pinned_includes = []
to_build = []
to_fetch = ['blst']

# The pkg-config module, its version, and headers that some systems leave out.
foreach name, wanted : {
  # src/consensus works around the faults of this version, and the next changes who owns memory.
  'raft': ['raft', '= 0.22.1', []],
  'uv': ['libuv', '>= 1.44', []],
  'openssl': ['openssl', '>= 3.0', []],
  'sodium': ['libsodium', '>= 1.0.18', []],
  'secp256k1': ['libsecp256k1', '>= 0.2.0', ['secp256k1_ecdh.h', 'secp256k1_recovery.h']],
  'jansson': ['jansson', '>= 2.14', []],
  'utf8proc': ['libutf8proc', '>= 2.6', []],
  'expat': ['expat', '>= 2.4', []],
  'yaml': ['yaml-0.1', '>= 0.2', []],
  'cmark-gfm': ['libcmark-gfm', '>= 0.29.0.gfm.6', ['cmark-gfm-core-extensions.h']],
}
  dep = dependency(use_system ? wanted[0] : '', version: wanted[1], method: 'pkg-config', required: false)
  usable = dep.found()
  foreach header : wanted[2]
    usable = usable and cc.has_header(header, dependencies: dep)
  endforeach
  if usable
    library_deps += {name: dep}
    pkgconfig_requires += wanted[0] + ' ' + wanted[1]
  else
    to_build += name
  endif
endforeach

if not (use_system and dependency('tomlplusplus', version: '>= 3.3', method: 'pkg-config', required: false).found() and
        meson.get_compiler('cpp').has_header('toml++/toml.h'))
  to_fetch += 'tomlplusplus'
endif

# We call functions that libblake3 does not export, so only its sources will do. Debian has a package of them.
b3dir = ''
if use_system
  b3dir = run_command('sh', '-c', 'ls -d /usr/share/cargo/registry/blake3-1.*/c 2>/dev/null | sort -V | tail -1',
                      check: false).stdout().strip()
endif
if b3dir == ''
  to_fetch += 'blake3'
endif

# Debian 12 has only the sources of llhttp, which tools/setup unpacks.
llhttp_dep = dependency('', required: false)
llhttp_dirs = []
if use_system
  llhttp_dep = cc.find_library('llhttp', has_headers: 'llhttp.h', required: false)
  foreach share : ['/usr/local/src/node-llhttp', '/usr/share']
    if fs.is_file(share / 'llhttp/llhttp.c')
      llhttp_dirs = [share / 'llhttp', share / 'include/llhttp']
    endif
  endforeach
endif
if llhttp_dep.found()
  pkgconfig_libs += '-lllhttp'
elif llhttp_dirs == []
  to_fetch += 'llhttp'
endif

if get_option('libraries') == 'system' and to_fetch + to_build != ['blst']
  error('with -Dlibraries=system only blst may come from pinned sources, but this build needs:', ' '.join(to_fetch + to_build))
endif

# Everything is fetched first, so that a missing source does not stop the build after minutes of work.
fetched = run_command(deps_tool, 'fetch', to_fetch, to_build, check: false)
if fetched.returncode() != 0
  error(fetched.stderr())
endif
pinned_dirs = {} # relative to a folder two levels down, so that no object names the checkout's path
foreach name : to_fetch
  pinned_dirs += {name: '../../build-deps/src' / fs.name(fetched.stdout().split('\n')[pinned_dirs.keys().length()])}
endforeach

# s2n-bignum only makes Ed25519 faster, so a build can do without it.
s2n_fits = host_machine.system() == 'linux' and host_machine.cpu_family() == 'x86_64'
s2n_src = []
s2n_inc = []
s2n_args = []
if s2n_fits and get_option('libraries') != 'system'
  fetched = run_command(deps_tool, 'fetch', '--timeout=60', 's2n-bignum', check: false)
  if fetched.returncode() == 0
    to_fetch += 's2n-bignum'
    aws_lc_dir = '../../build-deps/src' / fs.name(fetched.stdout().strip())
    s2n_dir = aws_lc_dir / 'third_party/s2n-bignum/s2n-bignum-imported'
    foreach name : ['bignum_madd_n25519', 'bignum_mod_n25519', 'bignum_neg_p25519', 'edwards25519_decode',
                    'edwards25519_encode', 'edwards25519_scalarmulbase', 'edwards25519_scalarmuldouble']
      s2n_src += files(s2n_dir / 'x86_att/curve25519' / name + '.S')
    endforeach
    s2n_inc = include_directories(s2n_dir / 'include', aws_lc_dir / 'include', is_system: true)
    s2n_args = ['-DMK_HAVE_S2N', '-DS2N_BN_HIDE_SYMBOLS', '-Wno-undef', '-include', 'crypto/s2n_names.h']
  else
    message(fetched.stderr())
    # tools/build shows this line.
    warning('building without s2n-bignum, so signatures are slower. To add it, run `tools/deps fetch s2n-bignum`,',
            'delete', meson.project_build_root(), 'and build again.')
  endif
endif

foreach name : to_build
  message('compiling', name, 'from its pinned source, unless build-deps has it')
  built = run_command(deps_tool, 'build', name, '--cc', '"' + '" "'.join(cc.cmd_array()) + '"',
                      '--ar', '"' + find_program('ar').full_path() + '"', check: false)
  if built.returncode() != 0
    error(built.stderr())
  endif
  built_dir = built.stdout().strip()
  archive = built_dir / 'lib' / 'lib' + name + '.a'
  add_project_arguments('-isystem' + built_dir / 'include', language: 'c')
  library_deps += {name: declare_dependency(link_args: [archive, '-pthread', '-ldl', '-lm'])}
  # Programs that link our installed archives need these too.
  install_data(archive, install_dir: get_option('libdir') / 'coalition')
  install_subdir(built_dir / 'include', strip_directory: true, install_dir: get_option('includedir') / 'coalition/pinned')
  pinned_installed = ['-L${libdir}/coalition']
  pinned_uninstalled += '-L' + built_dir / 'lib'
  pinned_includes += '-I' + built_dir / 'include'
  pkgconfig_libs += ['-l' + name, '-ldl', '-lm']
  pkgconfig_subdirs = ['coalition/pinned']
endforeach

toml_dep = declare_dependency()
if 'tomlplusplus' in to_fetch
  toml_dep = declare_dependency(include_directories: include_directories(pinned_dirs['tomlplusplus'] / 'include', is_system: true))
endif
if 'llhttp' in to_fetch
  llhttp_dirs = [pinned_dirs['llhttp'] / 'src', pinned_dirs['llhttp'] / 'include']
endif
if 'blake3' in to_fetch
  b3dir = pinned_dirs['blake3'] / 'c'
endif

b3_src = [b3dir / 'blake3.c', b3dir / 'blake3_dispatch.c', b3dir / 'blake3_portable.c']
if host_machine.cpu_family() == 'x86_64'
  foreach f : ['sse2', 'sse41', 'avx2', 'avx512']
    b3_src += b3dir / ('blake3_' + f + '_x86-64_unix.S')
  endforeach
elif host_machine.cpu_family() == 'aarch64'
  b3_src += b3dir / 'blake3_neon.c'
endif
blake3_dep = declare_dependency(
  link_with: static_library('blake3', b3_src,
    c_args: ['-w', '-include', meson.project_source_root() / 'src/crypto/blake3_names.h'],
    override_options: ['werror=false', 'warning_level=0', 'optimization=3', 'b_sanitize=none']),
  include_directories: include_directories(b3dir, is_system: true))

blst_inc = include_directories(pinned_dirs['blst'] / 'bindings', is_system: true)
blst_lib = static_library('blst', pinned_dirs['blst'] / 'src/server.c', pinned_dirs['blst'] / 'build/assembly.S',
  override_options: ['optimization=2', 'debug=false'],
  c_args: ['-w', '-D__BLST_PORTABLE__', '-fno-builtin', '-fno-lto', '-fno-sanitize=all']
          + (host_machine.system() == 'linux' ? ['-Wa,--noexecstack'] : []))
