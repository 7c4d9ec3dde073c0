organisms_src += files('elf.c', 'firmware.c', 'initrd.c', 'kernel.c', 'manifest.c', 'recipe.c', 'registers.c')
