# What the static program of `make dist` uses in place of musl's slower functions (bench/rows/static.py).
# The library must not have them: it shares the C library of the process that loads it.
static_objects = []
if meson.get_external_property('static_musl', false)
  mimalloc_dir = '../../build-deps/src' / fs.name(run_command(deps_tool, 'fetch', 'mimalloc', check: true).stdout().strip())
  static_objects = static_library('static', 'compare.c', mimalloc_dir / 'src/static.c',
    include_directories: include_directories(mimalloc_dir / 'include', is_system: true),
    c_args: ['-w', '-fno-builtin-malloc', '-fno-builtin-memcmp', '-fno-builtin-bcmp', '-ftls-model=initial-exec', '-DNDEBUG',
             '-DMI_MALLOC_OVERRIDE', '-DMI_LIBC_MUSL', '-D__DATE__=""', '-D__TIME__=""',
             '-DMI_DEFAULT_ARENA_RESERVE=65536'] # KiB; the default of 1 GiB fails under a limit on address space
  ).extract_all_objects(recursive: false)
endif
