organisms_src += files('card.c')
organisms_headers += 'compute/card.h'
