organisms_src += files('service.c')
organisms_headers += 'fleet/fleet.h'
organisms_tests += {'fleet': files('test/test_fleet.c', '../../lib/span/test/bed.c')}
