organisms_src += files('driver.c', 'machine.c', 'service.c')
organisms_headers += 'oracle/oracle.h'
organisms_tests += {'oracle': files('test/test_sources.c')}
