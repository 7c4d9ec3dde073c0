organisms_src += files('commands.c', 'driver.c', 'machine.c', 'service.c', 'tick.c')
organisms_headers += 'almanac/almanac.h'
organisms_tests += {'almanac': files('test/test_almanac.c')}
organisms_live += {'almanac': files('test/live_almanac.py')}
