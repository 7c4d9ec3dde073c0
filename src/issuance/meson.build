mosaik_src += files('client.c', 'holders.c', 'ledger.c', 'poll.c', 'registrar.c', 'renewal.c', 'rules.c', 'signer.c', 'transfer.c',
  'wire.c')
