# The commands of pages, run as they stand (run_page.py).
foreach page, programs : {'collections': [coalition_exe], 'transactions': [coalition_exe],
                          'embedding': [coalition_exe, shelf_exe], 'operators': [coalition_exe]}
  test('page_' + page, python, args: [apart, files('run_page.py', '../../docs/' + page + '.md')] + programs,
       protocol: 'tap', suite: ['program', 'heavy'], timeout: 600, priority: 1)
endforeach
test('demo', python, args: [apart, files('../../tools/demo'), meson.project_build_root()],
     suite: 'program', timeout: 300)
test('page_rotation', python, args: [apart, files('run_page.py', '../../docs/rotation.md'), coalition_exe],
     protocol: 'tap', suite: ['program', 'heavy'], timeout: 600)
