mosaik_src += files('chain.c', 'fetch.c', 'rules.c', 'send.c', 'simplex.c', 'tally.c', 'timer.c', 'views.c', 'vote.c',
                    'wire.c')
