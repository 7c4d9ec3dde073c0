organisms_src += files('machine.c', 'service.c')
organisms_headers += 'agent/agent.h'
