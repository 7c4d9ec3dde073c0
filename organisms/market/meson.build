organisms_src += files('assignment.c', 'auction.c', 'clear.c', 'commands.c', 'machine.c',
                       'records.c', 'rules.c', 'service.c', 'types.c')
organisms_headers += 'market/market.h'
organisms_vectors += files('test/vectors.c')
