organisms_src += files('cards.c', 'commands.c', 'endings.c', 'listing.c', 'machine.c', 'results.c',
  'retention.c', 'rules.c', 'service.c', 'types.c')
organisms_headers += 'board/board.h'
organisms_tests += {'board': files('test/test_board.c')}
organisms_bench += {'claims': files('bench/claims.c', '../../lib/span/bench/client.c')}
organisms_live += {'board': files('test/live_board.py')}
