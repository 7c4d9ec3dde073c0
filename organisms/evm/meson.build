organisms_src += files('abi.c', 'account.c', 'rlp.c', 'rpc.c', 'send.c', 'tx.c', 'values.c')
organisms_headers += ['evm/evm.h', 'evm/rpc.h']
