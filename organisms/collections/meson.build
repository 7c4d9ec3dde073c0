organisms_src += files('service.c')
organisms_tests += {'authored': files('test/test_authored.c')}
