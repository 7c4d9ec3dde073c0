organisms_src += files('driver.c', 'machine.c', 'service.c', 'types.c', 'wallet.c')
organisms_headers += ['unseal/unseal.h', 'unseal/wallet.h']
