# `coalition build` carries these files. The C files are compiled with CPython into the shared interpreter. guest/
# loads the script, and guest/coalition replaces the files of the package that need ctypes.
guest_python_recipe = files('imports.c', 'interpreter.c', 'interpreter.h', 'memory.c', 'pyconfig.h', 'system.c',
                            '../../lib/wasm/abi.h')
foreach name : ['__init__', 'common', 'cpython', 'fetch', 'origins', 'sources']
  guest_python_recipe += files('../../tools/pinned' / name + '.py')
endforeach

guest_python_files = files('guest/boot.py', 'guest/_image.py', 'guest/_system.py', 'guest/importlib/metadata.py')
foreach name : ['__init__', '_crypto', '_growth', '_library',
                'organism/_driver', 'organism/_native', 'organism/_program', 'organism/_replica']
  guest_python_files += files('guest/coalition' / name + '.py')
endforeach
foreach name : ['_checked', '_datum', '_errors', '_logical', '_range_query', 'codec', 'crypto', 'layout', 'organism/__init__',
                'organism/_base', 'organism/_defaults', 'organism/_definition', 'organism/_hints', 'organism/_indexes',
                'organism/_kinds', 'organism/_own_account', 'organism/_rules', 'organism/_state', 'organism/accounts']
  guest_python_files += files('../coalition' / name + '.py')
endforeach
