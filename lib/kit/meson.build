organisms_src += files('disk.c', 'disk_loader.c', 'example.c', 'follower.c', 'referents.c', 'spelling.c',
  'table.c', 'toml_out.c', 'trouble.c', 'typed.c', 'verifier.c')
organisms_headers += ['example.h', 'table.h', 'kit/numbers.h', 'kit/ticks.h']
organisms_tests += {'trouble': files('test/test_trouble.c'), 'toml_out': files('test/test_toml_out.c')}
organisms_tests += {'fetched_config': files('test/test_fetched_config.c'), 'calls': files('test/test_calls.c')}
organisms_src += files('endorse.c', 'field_options.c', 'forking.c', 'known_services.c', 'numbers.c', 'place.c', 'prompt.c', 'routes.c',
  'retention.c', 'ticks.c')
organisms_src += files('handshake_folder.c', 'hosting.c', 'overlay.c')
organisms_tests += {'prompt': files('test/test_prompt.c')}
