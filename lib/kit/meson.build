organisms_src += files('disk.c', 'disk_loader.c', 'example.c', 'table.c', 'typed.c')
organisms_headers += 'table.h'
