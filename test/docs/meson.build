# The commands of pages, run as they stand (run_page.py).
runbook = []  # the pages that continue operators.md
foreach page : ['status', 'maintenance', 'failures', 'backup', 'retiring']
  runbook += files('../../docs/how-to/' + page + '.md')
endforeach
foreach page, programs : {'reference/collections': [coalition_exe], 'reference/transactions': [coalition_exe],
                          'reference/work': [coalition_exe], 'how-to/import': [coalition_exe],
                          'tutorials/embedding': [coalition_exe, shelf_exe], 'tutorials/agents': [coalition_exe],
                          'tutorials/contributors': [coalition_exe, files('tree/make', 'tree/meson')],
                          'how-to/publishing': [coalition_exe], 'how-to/tickets': [coalition_exe],
                          'how-to/auditors': [coalition_exe], 'how-to/operators': [runbook, coalition_exe],
                          'tutorials/team': [coalition_exe], 'attestation': [coalition_exe]}
  test('page_' + page.split('/')[-1], python,
       args: [apart, files('run_page.py', '../../docs/' + page + '.md')] + programs,
       protocol: 'tap', suite: 'program', timeout: 600)
endforeach
if get_option('b_sanitize') == 'none'  # its Python loads the library
  foreach page : ['integrators', 'bank']
    test('page_' + page, python, args: [apart, files('run_page.py', '../../docs/tutorials/' + page + '.md'), coalition_exe],
         env: ['PYTHONPATH=' + root / 'python', 'MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONDONTWRITEBYTECODE=1'],
         depends: mosaik_ffi, protocol: 'tap', suite: 'program', timeout: 600)
  endforeach
  test('readme', python, args: [apart, files('test_readme.py'), coalition_exe],
       env: ['PYTHONPATH=' + root / 'python', 'MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONDONTWRITEBYTECODE=1'],
       depends: mosaik_ffi, protocol: 'tap', suite: 'program', timeout: 300)
  test('first_task', python, args: [apart, files('test_first_task.py'), coalition_exe],
       env: ['PYTHONPATH=' + root / 'python', 'MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONDONTWRITEBYTECODE=1'],
       depends: mosaik_ffi, protocol: 'tap', suite: 'program', timeout: 600)
endif
test('troubleshooting', python, args: [files('test_troubleshooting.py'), coalition_exe], env: harness_env,
     protocol: 'tap', suite: 'program')
test('demo', python, args: [apart, files('../../demos/basics.py'), '--integrator', integrator_exe, '--dishonest', dishonest_exe],
     env: ['COALITION=' + coalition_exe.full_path()], depends: coalition_exe, suite: 'program', timeout: 300)
test('page_rotation', python, args: [apart, files('run_page.py', '../../docs/how-to/rotation.md'), coalition_exe],
     protocol: 'tap', suite: 'program', timeout: 600)
test('page_webassembly', python, args: [apart, files('test_webassembly.py', '../../docs/how-to/webassembly.md'), coalition_exe],
     protocol: 'tap', suite: 'program', timeout: 900)
# The checks of the pages, and the site. test_site skips what needs MkDocs or Chromium where they are missing.
test('test_check_docs', python, args: files('test_check_docs.py'), env: harness_env, protocol: 'tap', suite: 'static',
     timeout: 300)
test('test_site', python, args: [apart, files('test_site.py')], protocol: 'tap', suite: 'static', timeout: 600)
