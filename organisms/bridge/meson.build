organisms_src += files('attest.c', 'aws.c', 'azure.c', 'budget.c', 'caller.c', 'command_new.c', 'commands.c', 'dashboard.c',
  'driver.c', 'fleet.c', 'gcp.c', 'inbox.c', 'job.c', 'login.c', 'machine.c', 'metal.c', 'os/os.c', 'places.c',
  'purse.c', 'redact.c', 'report.c', 'request.c', 'rules.c', 'runner.c', 'seller.c', 'service.c', 'settings.c',
  'standing.c', 'sweep.c', 'task.c', 'xml.c')
foreach symbol, texts : {'bridge_embedded': ['page.html', 'page.js'], 'bridge_template': 'template.settings.toml'}
  organisms_generated += custom_target(output: symbol + '.c', input: texts,
    command: [python, files('../../tools/embed'), '@OUTPUT@', symbol, meson.current_source_dir(), '@INPUT@'])
endforeach
organisms_headers += 'bridge/bridge.h'
organisms_live += {'bridge': files('test/live_bridge.py')}
organisms_live += {'bridge_clouds': files('test/live_clouds.py'), 'bridge_paid': files('test/live_paid.py')}
organisms_long += {'bridge_clouds_long': files('test/long_clouds.py'), 'bridge_metal_long': files('test/long_metal.py'),
                   'bridge_throttled': files('test/long_throttled.py')}
organisms_tests += {'bridge': files('test/bed.c', 'test/test_bridge.c'), 'bridge_backends': files('test/test_backends.c'),
                    'bridge_purse': files('test/bed.c', 'test/test_purse.c')}
organisms_tests += {'bridge_hidden': files('test/bed.c', 'test/test_hidden.c', '../lattice/test/bed.c')}
organisms_live += {'bridge_shuffle': files('test/live_hidden.py')}
organisms_vectors += files('test/vectors.c')
organisms_bench += {'bridge': files('bench/letters.c')}
organisms_interop += {'tdx_demo': files('test/interop_tdx.py'), 'sealed_services': files('test/interop_sealed.py')}
