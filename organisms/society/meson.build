organisms_src += files('machine.c', 'numbers.c', 'table.c')
organisms_headers += ['society/machine.h', 'society/numbers.h', 'society/table.h']
