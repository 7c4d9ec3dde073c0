# What the builds of `make dist` use in place of slower or weaker parts of musl and of zig's runtime.

# zig's runtime hides even glibc's memcmp behind one that compares byte by byte.
runtime_objects = []
if cc.get_linker_id() == 'ld.zigcc' and host_machine.system() == 'linux'
  runtime_objects += static_library('compare', 'compare.c', c_args: '-fno-builtin').extract_objects('compare.c')
  if host_machine.cpu_family() == 'aarch64'
    runtime_objects += static_library('canary', 'canary.c').extract_objects('canary.c')
  endif
endif

# The library must not have an allocator: it shares that of the process that loads it.
static_objects = runtime_objects
if meson.get_external_property('static_musl', false)
  mimalloc_dir = '../../build-deps/src' / fs.name(run_command(deps_tool, 'fetch', 'mimalloc', check: true).stdout().strip())
  static_objects += static_library('mimalloc', mimalloc_dir / 'src/static.c',
    include_directories: include_directories(mimalloc_dir / 'include', is_system: true),
    c_args: ['-w', '-fno-builtin-malloc', '-ftls-model=initial-exec', '-DNDEBUG',
             '-DMI_MALLOC_OVERRIDE', '-DMI_LIBC_MUSL', '-D__DATE__=""', '-D__TIME__=""',
             '-DMI_DEFAULT_ARENA_RESERVE=65536'] # KiB; the default of 1 GiB fails under a limit on address space
  ).extract_all_objects(recursive: false)
endif
