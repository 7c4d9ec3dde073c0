# Each folder adds its programs; `meson test` runs them all (tools/run-tests).
subdir('house')
# Runs a test in a network of its own, so that tests may choose ports side by side. It puts harness/ on
# PYTHONPATH; a test that runs without it takes harness_env.
harness = root / 'harness'
apart = files('../harness/apart.py')
harness_env = ['PYTHONPATH=' + harness, 'PYTHONDONTWRITEBYTECODE=1']
subdir('docs')
subdir('files')
subdir('page')
subdir('program')
subdir('wire')
subdir('released')
subdir('sim')
subdir('model')
subdir('unit')
subdir('io')
subdir('crypto')
subdir('standards')
subdir('vectors')
subdir('fuzz')
subdir('live')
subdir('hosts')
subdir('rust')
