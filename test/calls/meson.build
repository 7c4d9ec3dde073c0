# Reading and calling an organism without its code (docs/reference/calls.md).
bank_exe = executable('bank', 'bank.c', dependencies: program_dep)
if python_loads_library
  test('live_calls', python, args: [apart, files('live_calls.py'), coalition_exe, bank_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 600)
  test('live_code_key', python, args: [apart, files('live_code_key.py'), coalition_exe, bank_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 600)
endif
zoo_exe = executable('zoo', 'zoo.c', dependencies: program_dep)
if python_loads_library
  foreach name, suite : {'live_descriptions': 'live', 'interop_openapi': 'interop'}
    test(name, python, args: [apart, files(name + '.py'), coalition_exe, zoo_exe], depends: mosaik_ffi,
         env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: suite, timeout: 1200)
  endforeach
  test('module_descriptions', python, args: [apart, files('live_descriptions.py'), coalition_exe, zoo_exe, 'modules'],
       depends: mosaik_ffi, env: python_env + ['PYTHONPATH=' + root / 'python'],
       protocol: 'tap', suite: 'program', timeout: 1200)
endif
if python_loads_library
  foreach name, words : {'live_defaults': [], 'module_defaults': ['module'],
                         'package_defaults': ['javascript', meson.project_build_root() / 'client']}
    test(name, python, args: [apart, files('live_defaults.py'), coalition_exe, words], depends: mosaik_ffi,
         env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
  endforeach
endif
if python_loads_library
  foreach name, args : {'live_logical': [], 'module_logical': ['module'],
                        'package_logical': ['javascript', meson.project_build_root() / 'client']}
    test(name, python, args: [apart, files('live_logical.py'), coalition_exe, args], depends: mosaik_ffi,
         env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
  endforeach
endif
if python_loads_library # it waits for tickets to expire
  test('live_unknown', python, args: [apart, files('live_unknown.py'), coalition_exe, meson.project_build_root() / 'client'],
       depends: mosaik_ffi, env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: ['live', 'nightly'], timeout: 900)
endif
refused_exe = executable('refused', 'refused.c', dependencies: program_dep)
if python_loads_library # JavaScript is apart, since compiling its module takes long
  foreach name, args : {'live_refusals': ['some', 'c', 'command_line', 'http', 'mcp', 'python', 'python_asyncio'],
                        'package_refusals': ['some', 'javascript'], 'live_all_refusals': ['all']}
    test(name, python, args: [apart, files('live_refusals.py'), coalition_exe, refused_exe, meson.project_build_root() / 'client', args],
         depends: mosaik_ffi, env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 3000)
  endforeach
endif
read_proof_exe = executable('read_proof', 'read_proof.c', dependencies: program_dep)
if python_loads_library
  test('live_answers', python, args: [apart, files('live_answers.py'), coalition_exe, read_proof_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
endif
if python_loads_library
  foreach name : ['live_receipts', 'live_past', 'live_mirror', 'live_closed']
    test(name, python, args: [apart, files(name + '.py'), coalition_exe], depends: mosaik_ffi,
         env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
  endforeach
  test('live_closed_module', python, args: [apart, files('live_closed.py'), coalition_exe, 'module'], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 900)
endif
