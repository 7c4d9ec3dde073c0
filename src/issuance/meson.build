mosaik_src += files('client.c', 'ledger.c', 'poll.c', 'renewal.c', 'rules.c', 'signer.c', 'wire.c')
