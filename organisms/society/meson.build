organisms_src += files('lattices.c', 'machine.c', 'map.c', 'numbers.c', 'observer.c', 'options.c', 'questions.c', 'table.c')
organisms_headers += ['society/lattices.h', 'society/machine.h', 'society/numbers.h', 'society/table.h']
organisms_vectors += files('test/forecasters.c', 'test/task_model.c', 'test/vectors.c')
