organisms_src += files('big.c', 'ratio.c', 'source.c', 'types.c')
organisms_headers += 'sources/sources.h'
