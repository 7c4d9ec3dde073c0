organisms_src += files('service.c')
organisms_headers += 'ledger/ledger.h'
organisms_tests += {'ledger': files('test/test_ledger.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'ledger_service': files('test/live_ledger.py')}
