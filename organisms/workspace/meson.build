organisms_src += files('artifacts.c', 'holds.c', 'machine.c', 'mail.c', 'names.c', 'service.c', 'types.c')
