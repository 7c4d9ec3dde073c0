organisms_src += files('commands.c', 'machine.c', 'rules.c', 'service.c', 'types.c')
organisms_headers += 'board/board.h'
organisms_tests += {'board': files('test/test_board.c')}
organisms_bench += {'claims': files('bench/claims.c', '../span/bench/client.c')}
