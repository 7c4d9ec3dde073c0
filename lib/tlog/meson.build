organisms_src += files('check.c', 'merkle.c', 'note.c', 'text.c', 'tiles.c')
organisms_headers += 'tlog/tlog.h'
organisms_tests += {'tlog': files('test/test_tlog.c')}
organisms_live += {'tlog': files('test/live_tlog.py')}
