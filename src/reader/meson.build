mosaik_src += files('chain.c', 'choose.c', 'client.c', 'follow.c', 'lookup.c', 'proof.c',
                    'rooting.c', 'wire.c')
