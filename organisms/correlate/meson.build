organisms_src += files('content.c', 'join.c', 'machine.c', 'service.c')
organisms_headers += 'correlate/correlate.h'
organisms_tests += {'correlate': files('test/test_correlate.c', '../../lib/span/test/bed.c'),
                    'correlate_world': files('test/test_world.c')}
organisms_live += {'correlate': files('test/live_correlate.py')}
organisms_live += {'correlate_gated': files('test/live_gated.py'), 'correlate_paired': files('test/live_paired.py')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'correlate_handed': files('test/live_handed.py')}
