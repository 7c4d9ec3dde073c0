organisms_src += files('admission.c', 'auction.c', 'card.c', 'driver.c', 'machine.c', 'round.c', 'service.c',
                       'state.c', 'types.c')
organisms_headers += ['compute/card.h', 'compute/compute.h']
