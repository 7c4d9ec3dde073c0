organisms_src += files('key.c', 'merkle.c', 'records.c', 'service.c', 'types.c')
organisms_src += files('client/client.c', 'client/combine.c', 'client/pool.c', 'client/pool_batch.c',
  'client/pool_duties.c')
organisms_src += files('commands/census.c', 'commands/cmd_chain.c', 'commands/cmd_folder.c',
  'commands/cmd_interchange.c', 'commands/cmd_keys.c', 'commands/cmd_providers.c', 'commands/cmd_quotes.c',
  'commands/cmd_seal.c', 'commands/cmd_secrets.c', 'commands/cmd_table.c', 'commands/commands.c',
  'commands/layouts.c', 'commands/open.c', 'commands/session.c')
organisms_src += files('driver/carrier.c', 'driver/dealer.c', 'driver/driver.c', 'driver/duties.c',
  'driver/exchange.c', 'driver/guards.c', 'driver/hold.c', 'driver/hosts.c', 'driver/notes.c', 'driver/offer.c',
  'driver/page_keys.c', 'driver/page_shares.c', 'driver/relay.c', 'driver/report.c', 'driver/stock.c',
  'driver/tasks.c', 'driver/vault.c')
organisms_src += files('ethereum/chain.c', 'ethereum/eth2.c', 'ethereum/eth2_request.c',
  'ethereum/interchange.c', 'ethereum/json_stream.c', 'ethereum/keystore.c', 'ethereum/schema.c')
organisms_src += files('http/cmd_http.c', 'http/http_duties.c', 'http/http_health.c')
organisms_src += files('images/image_derive.c', 'images/image_holder.c', 'images/image_keys.c',
  'images/image_node.c', 'images/image_sealed.c')
organisms_src += files('machine/batches.c', 'machine/binding.c', 'machine/ceremony.c', 'machine/jobs.c',
  'machine/machine.c', 'machine/market.c', 'machine/pages.c', 'machine/signing.c', 'machine/snapshot.c',
  'machine/notices.c', 'machine/speakers.c', 'machine/validators.c')
organisms_src += files('os/os.c')
organisms_live += {'signer_audit': files('test/live_audit.py')}
organisms_tests += {'signer_revision': files('test/test_revision.c')}
organisms_headers += ['signer/client.h', 'signer/pool.h', 'signer/signer.h']
organisms_live += {'beacon': files('test/live_beacon.py'), 'signer': files('test/live_signer.py')}
organisms_live += {'signer_operators': files('test/live_operators.py'), 'validator': files('test/live_validator.py')}
organisms_live += {'signer_hosts': files('test/live_hosts.py')}
organisms_live += {'validator_table': files('test/live_table.py')}
organisms_vectors += files('test/vectors_keys.c', 'test/vectors_signing.c')
organisms_bench += {'signer': files('bench/requests.c')}
organisms_tests += {'signer': files('test/bed.c', 'test/ceremonies.c', 'test/lives.c', 'test/partials.c',
                                    'test/requests.c', 'test/table.c', 'test/images.c', 'test/together.c',
                                    'test/one_member.c')}
organisms_tests += {'signer_chain': files('test/test_chain.c')}
organisms_tests += {'signer_interchange': files('test/test_interchange.c')}
organisms_live += {'validator_migration': files('test/live_migration.py')}
organisms_live += {'validator_chain': files('test/live_forks.py')}
organisms_interop += {'lodestar': files('test/interop_lodestar.py'), 'lodestar_types': files('test/interop_types.py')}
organisms_live += {'sealing': files('test/live_sealing.py')}
organisms_interop += {'sealing_guest': files('test/interop_sealing.py')}
