organisms_src += files('driver.c', 'service.c')
organisms_src += files('hosting.c')
