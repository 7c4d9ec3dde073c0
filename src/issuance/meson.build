mosaik_src += files('client.c', 'ledger.c', 'poll.c', 'registrar.c', 'renewal.c', 'rules.c', 'signer.c', 'wire.c')
