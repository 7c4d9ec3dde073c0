mosaik_src += files('block.c', 'check.c', 'journal.c', 'memory.c', 'page.c', 'repeats.c', 'segment.c')
mosaik_src += files('recorder.c', 'recorder_close.c', 'recorder_resume.c')
