organisms_src += files('command_new.c', 'commands.c', 'driver.c', 'machine.c', 'service.c', 'types.c')
organisms_headers += 'ledger/ledger.h'
organisms_tests += {'ledger': files('test/test_ledger.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'ledger_service': files('test/live_ledger.py')}
organisms_src += files('hosting.c')
organisms_live += {'ledger_owners': files('test/live_owners.py')}
