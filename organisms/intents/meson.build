organisms_src += files('route.c', 'service.c')
organisms_headers += 'intents/intents.h'
organisms_tests += {'intents': files('test/test_intents.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
organisms_heavy += {'intents_attested': files('test/live_attested.py')}
