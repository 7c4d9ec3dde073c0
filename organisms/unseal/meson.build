organisms_src += files('types.c')
organisms_headers += 'unseal/unseal.h'
