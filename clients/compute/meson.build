organisms_src += files('courier.c', 'mailbox.c', 'shell.c')
organisms_headers += 'compute/courier.h'
