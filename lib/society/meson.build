organisms_src += files('endorse.c', 'lattices.c', 'machine.c', 'map.c', 'numbers.c', 'observer.c', 'options.c', 'questions.c',
  'ranks.c', 'reporter.c', 'retention.c')
organisms_headers += ['society/lattices.h', 'society/machine.h', 'society/numbers.h', 'society/observer.h',
                      'society/ranks.h']
organisms_vectors += files('test/forecasters.c', 'test/task_model.c', 'test/vectors.c')
organisms_live += {'societies': files('test/live_societies.py')}
organisms_long += {'societies_long': files('test/long_societies.py')}
