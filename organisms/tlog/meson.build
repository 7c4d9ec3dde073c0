organisms_src += files('check.c', 'merkle.c', 'note.c', 'text.c', 'tiles.c')
organisms_headers += 'tlog/tlog.h'
