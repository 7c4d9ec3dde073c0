organisms_src += files('charter.c', 'list.c', 'membership.c', 'renewer.c', 'rules.c', 'wire.c')
