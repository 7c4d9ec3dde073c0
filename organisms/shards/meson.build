organisms_src += files('service.c')
organisms_headers += 'shards/shards.h'
organisms_tests += {'shards': files('test/test_shards.c', '../../lib/span/test/bed.c')}
