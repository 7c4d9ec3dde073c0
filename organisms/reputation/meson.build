organisms_src += files('cards.c', 'commands.c', 'landed.c', 'machine.c', 'ratings.c', 'rounds.c', 'scores.c',
                       'served.c', 'service.c', 'types.c')
organisms_headers += 'reputation/reputation.h'
organisms_vectors += files('test/vectors.c')
organisms_tests += {'reputation': files('test/test_reputation.c', '../../lib/span/test/bed.c')}
organisms_live += {'served': files('test/live_served.py')}
