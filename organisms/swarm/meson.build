organisms_src += files('combine.c', 'machine.c', 'service.c')
organisms_headers += 'swarm/swarm.h'
organisms_vectors += files('test/vectors.c')
organisms_tests += {'swarm': files('test/test_swarm.c', '../../lib/span/test/bed.c')}
