mosaik_src += files('alloc.c', 'arena.c', 'buf.c', 'error.c', 'format.c', 'planted.c', 'protocol.c', 'text.c')
