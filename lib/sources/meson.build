organisms_src += files('big.c', 'cex.c', 'child.c', 'fetch.c', 'form.c', 'input.c', 'json.c', 'link.c', 'program.c',
  'ratio.c', 'source.c', 'subscription.c', 'text.c', 'ticker.c', 'types.c', 'venue.c', 'websocket.c',
  'websocket_server.c')
organisms_headers += 'sources/sources.h'
organisms_tests += {'sources': files('test/test_exchange.c')}
organisms_src += files('client_cert.c', 'header_files.c')
