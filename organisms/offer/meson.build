organisms_src += files('bid.c', 'driver.c', 'machine.c', 'pool.c', 'routes.c', 'service.c', 'types.c')
organisms_headers += ['offer/bid.h', 'offer/offer.h']
