organisms_src += files('service.c')
organisms_headers += 'vote/vote.h'
organisms_tests += {'vote': files('test/test_vote.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'triangle': files('test/live_triangle.py')}
