organisms_src += files('aggregator.c', 'client.c', 'cover.c', 'hosting.c', 'machine.c', 'round.c', 'server.c',
                       'service.c', 'types.c')
organisms_headers += ['zipnet/client.h', 'zipnet/round.h', 'zipnet/zipnet.h']
organisms_tests += {'zipnet': lattice_beds + files('test/test_zipnet.c')}
organisms_live += {'zipnet': files('test/live_zipnet.py')}
