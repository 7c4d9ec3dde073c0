organisms_src += files('client.c', 'command_ask.c', 'command_new.c', 'command_smoke.c', 'commands.c', 'coupon.c',
  'dashboard.c', 'driver.c', 'endpoint.c', 'machine.c', 'model.c', 'os.c', 'parts.c', 'prompt.c', 'requests.c', 'sales.c',
  'service.c', 'settle.c', 'shop.c', 'types.c', 'wages.c', 'wallet.c')
organisms_generated += custom_target(output: 'broker_embedded.c', input: 'apertium.py',
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'broker_embedded', meson.current_source_dir(), '@INPUT@'])
organisms_headers += ['broker/broker.h', 'broker/client.h', 'broker/coupon.h', 'broker/parts.h', 'broker/prompt.h',
  'broker/wallet.h']
organisms_tests += {'broker': files('test/test_broker.c', '../../lib/span/test/bed.c')}
organisms_vectors += files('test/smoke_vector.c', 'test/vectors.c')
organisms_live += {'broker_owners': files('test/live_owners.py')}
organisms_live += {'broker': files('test/live_broker.py')}
organisms_long += {'broker_long': files('test/long_broker.py')}
organisms_live += {'broker_endpoint': files('test/live_endpoint.py')}
organisms_interop += {'broker_ollama': files('test/interop_ollama.py')}
