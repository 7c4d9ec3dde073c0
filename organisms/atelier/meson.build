organisms_src += files('beacon.c', 'command_bid.c', 'driver.c', 'executor.c', 'list.c', 'machine.c', 'payer.c', 'screen.c',
                       'service.c', 'types.c', 'validate.c')
organisms_headers += 'atelier/atelier.h'
