organisms_src += files('client.c', 'commands.c', 'credentials.c', 'machine.c', 'service.c')
organisms_headers += 'fabric/fabric.h'
organisms_tests += {'fabric': files('test/test_fabric.c', '../../lib/span/test/bed.c', '../../test/unit/forge.c')}
organisms_live += {'fabric': files('test/live_fabric.py')}
organisms_live += {'fabric_credentials': files('test/live_credentials.py')}
