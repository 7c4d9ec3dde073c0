# The services, and the folders that several of them share, on the public headers alone. Every
# folder with a meson.build is built; it adds to these variables (docs/reference/services.md).
organisms_src = files('all.c', 'disk.c', 'example.c', 'table.c', 'typed.c')
organisms_headers = ['table.h']  # to install: 'NAME/NAME.h'
organisms_tests = {}    # {test: files of a cmocka program}
organisms_live = {}     # {test: a Python file that speaks TAP}
organisms_heavy = {}    # the same, run by CI but not by `make test`
organisms_long = {}     # the same, run by `make nightly` alone
organisms_bench = {}    # {NAME: files of the program bench/NAME_bench}
organisms_vectors = []  # files with sections for the judge of vectors
organisms_examples = []
organisms_inc = include_directories('.')
# all.c is the argument so that a new line there makes meson look for folders again.
foreach folder : run_command(python, '-c', '''
import pathlib, sys
print(*sorted(p.parent.name for p in pathlib.Path(sys.argv[1]).parent.glob("*/meson.build")))
''', files('all.c'), check: true).stdout().split()
  subdir(folder)
  if import('fs').exists(folder / 'example.toml')
    organisms_examples += files(folder / 'example.toml')
  endif
endforeach
embed = files('../tools/embed')
organisms_src += custom_target(output: 'example_files.c', input: organisms_examples,
  command: [python, embed, '@OUTPUT@', 'coa_example_files', meson.current_source_dir(), '@INPUT@'])
organisms_lib = static_library('coalition_organisms', organisms_src,
  include_directories: [include_directories('../include'), organisms_inc],
  dependencies: [jansson_dep, dependency('libutf8proc').partial_dependency(link_args: true)], install: true)
organisms_dep = declare_dependency(link_with: organisms_lib, include_directories: organisms_inc,
  dependencies: [mosaik_dep])
foreach header : organisms_headers
  install_headers(header, subdir: 'coalition/organisms', preserve_path: true)
endforeach
