organisms_src += files('manifest.c')
