organisms_src += files('browse.c', 'cards.c', 'commands.c', 'endings.c', 'history.c', 'listing.c', 'machine.c',
  'results.c', 'retain.c', 'retention.c', 'rules.c', 'service.c', 'types.c', 'words.c')
organisms_src += files('details.c', 'edits.c', 'hints.c', 'links.c', 'posts.c', 'timeline.c', 'transfer.c')
organisms_headers += 'board/board.h'
organisms_tests += {'board': files('test/test_board.c'), 'board_plans': files('test/test_plans.c')}
organisms_tests += {'board_retain': files('test/test_retain.c')}
organisms_tests += {'board_edits': files('test/test_edits.c', 'test/board_workload.c')}
organisms_tests += {'board_words': files('test/test_words.c')}
organisms_bench += {'claims': files('bench/claims.c', '../../lib/span/bench/client.c')}
organisms_bench += {'backlog': files('bench/backlog.c', '../../lib/span/bench/client.c')}
organisms_heavy += {'board': files('test/live_board.py')}
organisms_src += files('checklist.c', 'operate.c', 'roles.c')
organisms_src += files('adopt.c', 'index.c', 'restore.c', 'sealing.c', 'segments.c')
organisms_src += files('claim.c', 'fetch.c', 'lookup.c', 'offers.c')
organisms_src += files('closing.c', 'withholding.c')
organisms_tests += {'board_withholding': files('test/test_withholding.c'), 'board_closing': files('test/test_closing.c')}
organisms_tests += {'board_claim': files('test/test_claim.c')}
organisms_tests += {'board_archive': files('test/test_archive.c'), 'board_archive_model': files('test/test_archive_model.c')}
