organisms_src += files('courier.c', 'hidden.c', 'mailbox.c', 'shell.c', 'shuffle.c')
organisms_headers += 'compute/courier.h'
