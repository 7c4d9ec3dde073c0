organisms_src += files('archive.c', 'check.c', 'follower.c', 'kind.c', 'light.c', 'merkle.c', 'message.c',
  'network.c', 'pool.c', 'proof.c', 'ssz.c', 'store.c')
organisms_vectors += files('test/vectors.c')
organisms_tests += {'chains': files('test/test_chains.c')}
organisms_live += {'chains': files('test/live_chains.py'), 'light_client_cases': files('test/live_cases.py')}
organisms_bench += {'light_client': files('bench/update.c')}
