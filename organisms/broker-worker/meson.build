organisms_src += files('driver.c', 'service.c')
