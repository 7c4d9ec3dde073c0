organisms_src += files('check.c', 'content.c', 'driver.c', 'explain.c', 'hermes.c', 'history.c',
  'machine.c', 'metrics.c', 'peers.c', 'policy.c', 'reader.c', 'report.c', 'service.c', 'types.c')
organisms_headers += 'price-oracle/price_oracle.h'
organisms_tests += {'price_oracle': files('test/test_rounds.c')}
organisms_vectors += files('test/vectors.c')
