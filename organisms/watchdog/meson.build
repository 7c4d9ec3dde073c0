organisms_src += files('service.c')
organisms_headers += 'watchdog/watchdog.h'
organisms_tests += {'watchdog': files('test/test_watchdog.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
