# The judge for files of test vectors: judge.h says how to add a section.
vectors_src = files(
  'identity.c',
  'judge.c',
  'layouts.c',
  'primitives.c',
  'values.c',
)
vectors_exe = executable('vectors', 'main.c', vectors_src, get_variable('organisms_vectors', []),
  '../../lib/span/test/bed.c', include_directories: '../unit', dependencies: [organisms_dep, cmocka_dep],
  c_args: '-DVECTORS_PINNED="@0@"'.format(meson.current_source_dir() / 'pinned.json'))
test('vectors', python, args: [files('test_vectors.py'), vectors_exe], protocol: 'tap',
     env: harness_env + ['MK_VECTORS=' + vectors], suite: 'program', timeout: 300)
