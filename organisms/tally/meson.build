organisms_src += files('commands.c', 'contract.c', 'divide.c', 'driver.c', 'machine.c', 'service.c', 'signatures.c', 'types.c',
                       'watcher.c')
organisms_headers += 'tally/tally.h'
organisms_live += {'settlement': files('test/live_settlement.py')}
