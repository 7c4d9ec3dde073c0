# The commands of pages, run as they stand (run_page.py).
runbook = []  # the pages that continue operators.md
foreach page : ['status', 'maintenance', 'failures', 'backup', 'retiring']
  runbook += files('../../docs/' + page + '.md')
endforeach
foreach page, programs : {'collections': [coalition_exe], 'transactions': [coalition_exe],
                          'embedding': [coalition_exe, shelf_exe], 'publishing': [coalition_exe],
                          'tickets': [coalition_exe], 'agents': [coalition_exe], 'attestation': [coalition_exe],
                          'auditors': [coalition_exe],
                          'contributors': [coalition_exe, files('tree/make', 'tree/meson')],
                          'operators': [runbook, coalition_exe]}
  test('page_' + page, python, args: [apart, files('run_page.py', '../../docs/' + page + '.md')] + programs,
       protocol: 'tap', suite: ['program', 'heavy'], timeout: 600, priority: 1)
endforeach
if get_option('b_sanitize') == 'none'  # its Python loads the library
  test('page_integrators', python, args: [apart, files('run_page.py', '../../docs/integrators.md'), coalition_exe],
       env: ['PYTHONPATH=' + root / 'python', 'MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONDONTWRITEBYTECODE=1'],
       depends: mosaik_ffi, protocol: 'tap', suite: ['program', 'heavy'], timeout: 600)
endif
test('demo', python, args: [apart, files('../../tools/demo'), meson.project_build_root()],
     suite: 'program', timeout: 300)
test('page_rotation', python, args: [apart, files('run_page.py', '../../docs/rotation.md'), coalition_exe],
     protocol: 'tap', suite: ['program', 'heavy'], timeout: 600)
