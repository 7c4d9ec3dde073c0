# The integrator's quickstart, against the public headers; its config is what
# `coalition freeze --c` prints.
superchain_h = custom_target('superchain_h', output: 'superchain.h', capture: true,
  input: 'superchain.toml', command: [coalition_exe, 'freeze', '--c', '@INPUT@'])
integrator_exe = executable('integrator', 'integrator.c', superchain_h, include_directories: include_directories('../include'),
           dependencies: [organisms_dep])
ticks_exe = executable('ticks', 'ticks.c', include_directories: include_directories('../include'),
                       dependencies: [mosaik_dep])
shelf_exe = executable('shelf', 'shelf.c', include_directories: include_directories('../include'),
                       dependencies: [mosaik_dep])
adaptive_exe = executable('adaptive', 'searcher/adaptive.c', dependencies: [organisms_dep])
counter_exe = executable('counter', 'counter.c', dependencies: program_dep)
