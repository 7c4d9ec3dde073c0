# The services, on the public headers alone, and the library that holds them with lib/ and clients/.
# Every folder with a meson.build is built; it adds to the variables of lib/meson.build.
organisms_src += files('all.c', 'hostings.c')
organisms_examples = []
organisms_roots = ['.', '../lib', '../lib/kit', '../clients']
organisms_inc = include_directories(organisms_roots)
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
organisms_generated += custom_target(output: 'example_files.c', input: organisms_examples,
  command: [python, embed, '@OUTPUT@', 'coa_example_files', meson.current_source_dir(), '@INPUT@'])
expat_dep = library_deps['expat']
# `make install` installs this archive. With units, a user's program would link more of it than before, and names such
# as board_open might clash with the program's own.
grouped = get_option('units') and not (get_option('tests') and get_option('buildtype') in ['release', 'minsize'])
names = []
foreach file : organisms_src
  names += fs.parent(file) / fs.name(file)
endforeach
organisms_units = [units_tool, meson.current_build_dir(), meson.current_source_dir(), ' '.join(names), grouped ? [] : '--apart']
organisms_how = {'c_args': visible, 'include_directories': [include_directories('../include'), organisms_inc, units_inc],
  'dependencies': [jansson_dep, expat_dep.partial_dependency(compile_args: true, includes: true),
                   library_deps['yaml'], library_deps['cmark-gfm'],
                   library_deps['utf8proc'].partial_dependency(link_args: true, compile_args: not cc.has_header('utf8proc.h'))]}
objects = []
foreach effort, options : lesser_efforts
  sources = []
  foreach name : run_command(organisms_units, by_effort, effort, check: true).stdout().split()
    sources += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
  endforeach
  objects += static_library('organisms_' + effort, sources, kwargs: organisms_how, override_options: options,
                            build_by_default: false).extract_all_objects(recursive: false)
endforeach
sources = []
foreach name : run_command(organisms_units, full_effort, check: true).stdout().split()
  sources += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
endforeach
organisms_lib = static_library('coalition_organisms', sources, organisms_generated, objects: objects, kwargs: organisms_how,
                               install: true)
organisms_dep = declare_dependency(link_with: organisms_lib, include_directories: organisms_inc,
  dependencies: [mosaik_dep, expat_dep])
# An installed header has the path by which it is included, whichever folder holds it.
foreach header : organisms_headers
  found = []
  foreach top : organisms_roots
    if import('fs').exists(top / header)
      found += top / header
    endif
  endforeach
  assert(found.length() == 1, header + ' must be in exactly one of organisms/, lib/ and clients/')
  install_headers(found, subdir: import('fs').parent('coalition/organisms' / header))
endforeach
