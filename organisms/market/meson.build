organisms_src += files('assignment.c', 'auction.c', 'clear.c', 'commands.c', 'dues.c', 'listings.c',
                       'machine.c', 'payments.c', 'records.c', 'rules.c', 'service.c', 'tiers.c',
                       'types.c')
organisms_headers += 'market/market.h'
organisms_vectors += files('test/vectors.c')
organisms_tests += {'market': files('test/test_market.c', '../../lib/span/test/bed.c')}
organisms_tests += {'market_clearing': files('test/test_clearing.c')}
organisms_live += {'market_tiers': files('test/live_tiers.py')}
organisms_bench += {'market_clearing': files('bench/clearing.c')}
