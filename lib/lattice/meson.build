organisms_src += files('backlog.c', 'bitmap.c', 'ceremony.c', 'driver.c', 'earned.c', 'health.c', 'input.c', 'machine.c', 'moves.c',
  'opening.c', 'page.c', 'payload.c', 'record.c', 'route.c', 'seal.c', 'seat.c', 'slot.c', 'tool.c', 'types.c')
organisms_generated += custom_target(output: 'page_files.c', input: files('page.html', 'page.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'lattice_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_headers += ['lattice/ceremony.h', 'lattice/lattice.h', 'lattice/route.h', 'lattice/seal.h']
