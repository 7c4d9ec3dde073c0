organisms_src += files('abi.c', 'account.c', 'block.c', 'errors.c', 'fees.c', 'journal.c', 'json.c', 'mev_boost.c',
  'outcome.c', 'rlp.c', 'round.c', 'rpc.c', 'send.c', 'submit.c', 'tx.c', 'txmgr.c', 'values.c')
organisms_headers += ['evm/evm.h', 'evm/rpc.h']
organisms_tests += {'evm': files('test/test_evm.c'), 'txmgr': files('test/test_txmgr.c')}
organisms_live += {'evm': files('test/live_evm.py')}
