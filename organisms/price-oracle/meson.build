organisms_src += files('check.c', 'content.c', 'driver.c', 'evm_commands.c', 'evm_contract.c', 'evm_relay.c',
  'evm_reports.c', 'explain.c', 'health.c', 'hermes.c', 'history.c', 'machine.c', 'metrics.c', 'peers.c', 'policy.c',
  'reader.c', 'report.c', 'service.c', 'types.c')
organisms_headers += 'price-oracle/price_oracle.h'
organisms_tests += {'price_oracle': files('test/test_rounds.c')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'oracle_reader': files('test/live_reader.py'),
                   'price_oracle': files('test/live_oracle.py'),
                   'oracle_secrets': files('test/live_secrets.py'),
                   'oracle_rotation': files('test/live_rotation.py')}
organisms_bench += {'oracle_tick': files('bench/tick.c')}
organisms_long += {'oracle_demo': files('test/long_demo.py')}
organisms_src += files('hosting.c')
