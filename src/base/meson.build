mosaik_src += files('alloc.c', 'arena.c', 'blob.c', 'blocks.c', 'buf.c', 'cause.c', 'display.c', 'error.c', 'escape.c', 'format.c', 'older_errors.c', 'planted.c', 'protocol.c', 'sort.c', 'text.c')
