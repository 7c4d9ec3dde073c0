organisms_src += files('commands.c', 'consumer.c', 'drand.c', 'drand_json.c', 'driver.c', 'machine.c',
                       'mirror.c', 'offline.c', 'service.c', 'sources.c', 'supplier.c', 'verify.c')
organisms_headers += ['randomness/drand.h', 'randomness/randomness.h']
organisms_tests += {'randomness': files('test/rules.c')}
organisms_live += {'randomness': files('test/live.py')}
organisms_src += files('hosting.c')
