# Each folder adds its programs; `meson test` runs them all (tools/run-tests).
subdir('house')
# Runs a test in a network of its own, so that tests may choose ports side by side.
apart = files('wire/apart.py')
# Lets a test import the modules of these folders.
beds = []
foreach folder : ['docs', 'live', 'program', 'released', 'wire']
  beds += meson.current_source_dir() / folder
endforeach
beds_env = ['PYTHONPATH=' + ':'.join(beds), 'PYTHONDONTWRITEBYTECODE=1']
subdir('docs')
subdir('files')
subdir('page')
subdir('program')
subdir('released')
subdir('sim')
subdir('unit')
subdir('io')
subdir('crypto')
subdir('standards')
subdir('vectors')
subdir('fuzz')
subdir('wire')
subdir('live')
subdir('hosts')
