mosaik_src += files('block.c', 'check.c', 'journal.c', 'page.c', 'recorder.c', 'repeats.c', 'segment.c')
