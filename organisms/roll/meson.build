organisms_src += files('service.c')
organisms_headers += 'roll/roll.h'
organisms_tests += {'roll': files('test/test_roll.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
