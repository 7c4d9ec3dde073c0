# The package finds libmosaik_ffi.so in the folders above it (coalition/_library.py).
python_installation = import('python').find_installation('python3')
foreach package : ['coalition', 'mosaik']
  install_subdir(package, install_dir: python_installation.get_install_dir(),
                 exclude_directories: '__pycache__')
endforeach

# The Python package, against real members.
if python_loads_library
  python_rows = ['rows_cells', 'rows_maps', 'rows_sequences', 'rows_sync', 'rows_auth']
  python_heavy = ['groups', 'served', 'streams'] + python_rows
  foreach name : ['types', 'layout', 'memory', 'move', 'transactions', 'signed', 'mosaik', 'agent', 'command'] + python_heavy
    test('python_' + name, python, args: [apart, files('tests/run.py'), 'test_' + name],
         depends: [mosaik_ffi, coalition_exe], env: python_env, protocol: 'tap',
         suite: name in python_heavy ? ['live', 'heavy'] : 'live',
         timeout: 600, priority: 1)
  endforeach
endif
