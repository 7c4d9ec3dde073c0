organisms_src += files('types.c')
organisms_headers += 'relay/relay.h'
