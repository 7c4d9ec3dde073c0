organisms_src += files('attest.c', 'key.c')
