organisms_src += files('boost.c', 'command_proposer.c', 'driver.c', 'exchange.c', 'machine.c', 'service.c', 'types.c', 'wire.c')
organisms_headers += 'relay/relay.h'
