organisms_src += files('beacon.c', 'boost.c', 'builder.c', 'command_proposer.c', 'driver.c', 'exchange.c', 'machine.c',
                       'registry.c', 'roots.c', 'schema.c', 'service.c', 'ssz.c', 'types.c', 'wire.c')
organisms_headers += 'relay/relay.h'
organisms_tests += {'relay_builder': files('test/test_builder.c')}
