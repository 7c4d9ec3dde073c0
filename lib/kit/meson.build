organisms_src += files('disk.c', 'disk_loader.c', 'example.c', 'follower.c', 'table.c', 'trouble.c', 'typed.c')
organisms_headers += 'table.h'
organisms_tests += {'trouble': files('test/test_trouble.c')}
