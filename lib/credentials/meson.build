organisms_src += files('attest.c', 'core_files.c', 'key.c')
