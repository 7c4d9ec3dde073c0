organisms_src += files('types.c')
organisms_headers += 'offer/offer.h'
