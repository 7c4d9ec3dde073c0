organisms_src += files('charter.c', 'membership.c', 'renewer.c', 'wire.c')
