organisms_src += files('types.c')
organisms_headers += 'tally/tally.h'
