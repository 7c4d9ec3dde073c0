organisms_src += files('console.c', 'guest.c', 'qemu.c', 'report.c')
organisms_tests += {'guest': files('test/test_guest.c')}
organisms_interop += {'guest': files('test/live_guest.py')}
