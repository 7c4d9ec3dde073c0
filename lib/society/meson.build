organisms_src += files('lattices.c', 'machine.c', 'map.c', 'numbers.c', 'observer.c', 'options.c', 'page.c', 'questions.c',
  'reporter.c')
organisms_headers += ['society/lattices.h', 'society/machine.h', 'society/numbers.h']
organisms_vectors += files('test/forecasters.c', 'test/task_model.c', 'test/vectors.c')
organisms_src += custom_target(output: 'page_files.c', input: files('page.html', 'page.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'society_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_live += {'societies': files('test/live_societies.py')}
organisms_long += {'societies_long': files('test/long_societies.py')}
