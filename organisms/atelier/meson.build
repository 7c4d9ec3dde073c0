organisms_src += files('types.c')
organisms_headers += 'atelier/atelier.h'
