mosaik_src += files('block.c', 'check.c', 'journal.c', 'memory.c', 'page.c', 'recorder.c', 'repeats.c', 'segment.c')
