mosaik_src += files('chain.c', 'choose.c', 'client.c', 'follow.c', 'lookup.c', 'pace.c', 'proof.c',
                    'rooting.c', 'sessions.c', 'wire.c')
