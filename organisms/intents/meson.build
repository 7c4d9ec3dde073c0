organisms_src += files('commands.c', 'legs.c', 'route.c', 'service.c', 'signed.c', 'targets.c', 'trace.c')
organisms_headers += 'intents/intents.h'
organisms_tests += {'intents': files('test/test_intents.c', '../../lib/span/test/bed.c'),
                    'intents_legs': files('test/test_legs.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'intents_attested': files('test/live_attested.py'),
                    'superchain': files('test/live_superchain.py')}
organisms_long += {'intents_lost': files('test/long_lost.py')}
