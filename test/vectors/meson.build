# The judge for files of test vectors: judge.h says how to add a section.
vectors_src = files(
  'identity.c',
  'judge.c',
  'layouts.c',
  'primitives.c',
  'values.c',
)
if not get_option('tests') # a cross build, whose runner test/dist starts under QEMU
  cmocka_dir = '../../build-deps/src' / fs.name(run_command(deps_tool, 'fetch', 'cmocka', check: true).stdout().strip())
  cmocka_inc = include_directories(cmocka_dir / 'include', is_system: true)
  cmocka_dep = declare_dependency(include_directories: cmocka_inc, compile_args: '-DCMOCKA_DISABLE_DEPRECATION_WARNINGS',
    link_with: static_library('cmocka', cmocka_dir / 'src/cmocka.c', include_directories: cmocka_inc,
                              c_args: ['-w', '-DHAVE_INTTYPES_H', '-DHAVE_SIGNAL_H', '-DHAVE_STRINGS_H']))
endif
vectors_exe = executable('vectors', 'main.c', vectors_src, get_variable('organisms_vectors', []),
  '../../lib/span/test/bed.c', include_directories: '../unit', dependencies: [organisms_dep, cmocka_dep],
  c_args: '-DVECTORS_PINNED="@0@"'.format(meson.current_source_dir() / 'pinned.json'))
if not get_option('tests')
  subdir_done()
endif
test('vectors', python, args: [files('test_vectors.py'), vectors_exe], protocol: 'tap',
     env: harness_env + ['MK_VECTORS=' + vectors], suite: 'program', timeout: 300)
