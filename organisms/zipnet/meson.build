organisms_src += files('types.c')
organisms_headers += 'zipnet/zipnet.h'
