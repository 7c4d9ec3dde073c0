organisms_src += files(
  'batches.c', 'binding.c', 'carrier.c', 'census.c', 'ceremony.c', 'chain.c', 'client.c', 'cmd_chain.c', 'cmd_http.c', 'cmd_interchange.c',
  'cmd_keys.c', 'cmd_providers.c', 'cmd_secrets.c', 'commands.c', 'dealer.c', 'driver.c', 'eth2.c',
  'eth2_request.c', 'exchange.c', 'hold.c', 'http_duties.c', 'http_health.c',
  'interchange.c', 'jobs.c', 'key.c', 'keystore.c', 'machine.c', 'market.c',
  'offer.c', 'open.c', 'records.c', 'relay.c', 'report.c', 'schema.c', 'service.c', 'session.c', 'signing.c', 'snapshot.c',
  'speakers.c', 'stock.c', 'tasks.c', 'types.c', 'vault.c')
organisms_src += files('cmd_quotes.c', 'merkle.c', 'notes.c')
organisms_heavy += {'signer_audit': files('test/live_audit.py')}
organisms_tests += {'signer_revision': files('test/test_revision.c')}
organisms_src += files('cmd_folder.c', 'cmd_table.c', 'combine.c', 'duties.c', 'guards.c', 'page_keys.c', 'page_shares.c', 'pages.c', 'pool.c',
                       'os/os.c', 'pool_batch.c', 'pool_duties.c', 'validators.c')
organisms_headers += ['signer/client.h', 'signer/pool.h', 'signer/signer.h']
organisms_live += {'beacon': files('test/live_beacon.py'), 'signer': files('test/live_signer.py')}
organisms_heavy += {'signer_operators': files('test/live_operators.py'), 'validator': files('test/live_validator.py')}
organisms_heavy += {'validator_table': files('test/live_table.py')}
organisms_vectors += files('test/vectors_keys.c', 'test/vectors_signing.c')
organisms_bench += {'signer': files('bench/requests.c')}
organisms_tests += {'signer': files('test/bed.c', 'test/ceremonies.c', 'test/lives.c', 'test/partials.c',
                                    'test/requests.c', 'test/table.c', 'test/images.c', 'test/together.c')}
organisms_tests += {'signer_chain': files('test/test_chain.c')}
organisms_live += {'validator_chain': files('test/live_forks.py')}
organisms_interop += {'lodestar': files('test/interop_lodestar.py'), 'lodestar_types': files('test/interop_types.py')}
organisms_src += files('cmd_seal.c', 'image_derive.c', 'image_holder.c', 'image_keys.c', 'image_node.c', 'image_sealed.c')
organisms_heavy += {'sealing': files('test/live_sealing.py')}
organisms_interop += {'sealing_guest': files('test/interop_sealing.py')}
