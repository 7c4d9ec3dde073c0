organisms_src += files('abi.c', 'account.c', 'block.c', 'json.c', 'mev_boost.c', 'rlp.c', 'rpc.c', 'send.c', 'tx.c',
  'values.c')
organisms_headers += ['evm/evm.h', 'evm/rpc.h']
organisms_tests += {'evm': files('test/test_evm.c')}
organisms_live += {'evm': files('test/live_evm.py')}
