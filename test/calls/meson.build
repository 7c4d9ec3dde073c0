# Reading and calling an organism without its code (docs/reference/calls.md).
bank_exe = executable('bank', 'bank.c', dependencies: program_dep)
if python_loads_library
  test('live_calls', python, args: [apart, files('live_calls.py'), coalition_exe, bank_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: ['live', 'heavy'], timeout: 600)
  test('live_code_key', python, args: [apart, files('live_code_key.py'), coalition_exe, bank_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: ['live', 'heavy'], timeout: 600)
endif
