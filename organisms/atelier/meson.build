organisms_src += files('command_bid.c', 'driver.c', 'executor.c', 'list.c', 'machine.c', 'payer.c', 'screen.c',
                       'service.c', 'types.c')
organisms_headers += 'atelier/atelier.h'
