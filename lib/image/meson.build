organisms_src += files('elf.c', 'firmware.c', 'initrd.c', 'kernel.c', 'manifest.c', 'recipe.c', 'registers.c', 'sections.c')
organisms_tests += {'image_registers': files('test/test_registers.c', 'test/samples.c', '../../test/unit/vectors.c')}
organisms_live += {'image': files('test/live_image.py')}
organisms_interop += {'image_firmware': files('test/live_firmware.py'), 'image_rebuild': files('test/live_rebuild.py')}
organisms_interop += {'image_ovmf': files('test/interop_ovmf.py')}
