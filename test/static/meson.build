# The checks of the tree itself, and the proof that each can fail.
root = meson.project_source_root()
# CI runs the suite `lint` first, so it must need nothing compiled.
foreach tool : ['check-layers', 'check-public', 'check-conformance', 'check-spec', 'check-docs', 'check-messages', 'tidy', 'check-format']
  test(tool, python, args: [root / 'tools' / tool], suite: ['static', 'lint'], timeout: 300)
endforeach
foreach tool : ['causes', 'chart']
  test(tool, python, args: [root / 'tools' / tool, '--check'], suite: ['static', 'lint'])
endforeach
foreach tool : ['check-lint', 'check-js', 'check-types']
  test(tool, find_program(root / 'tools' / tool), suite: ['static', 'lint'], timeout: 300)
endforeach
# Every file has passed in that commit, and checking them all again takes 20 minutes of CPU time.
test('check-c', python, args: [root / 'tools' / 'check-c', '--build', meson.project_build_root(), '--since', 'd86a8b400'],
     suite: ['static', 'lint'], timeout: 1500)
test('check-includes', python, args: [root / 'tools' / 'check-includes', meson.project_build_root()],
     suite: ['static', 'lint'], timeout: 900)
test('check-c-deep', python, args: [root / 'tools' / 'check-c', '--build', meson.project_build_root(), '--deep'],
     suite: ['static', 'nightly'], timeout: 3400)
test('test_new_files', python, args: [files('test_new_files.py')], protocol: 'tap', suite: 'static',
     timeout: 300)
test('check-symbols', python, args: [root / 'tools' / 'check-symbols', mosaik_lib, organisms_lib], suite: 'static',
     timeout: 300)
test('test_static', python, args: [files('test_static.py')], protocol: 'tap', suite: 'static', timeout: 300)
test('test_terms', python, args: [files('test_terms.py')], protocol: 'tap', suite: 'static',
     env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'], timeout: 300)
test('test_messages', python, args: [files('test_messages.py')], protocol: 'tap', suite: 'static',
     env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'], timeout: 300)
test('test_schedule', python, args: [files('test_schedule.py'), meson.project_build_root()], protocol: 'tap', suite: ['static', 'lint'],
     env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'])
test('test_coverage', python, args: [files('test_coverage.py')], protocol: 'tap', suite: 'static', timeout: 300)
foreach name : ['test_deps', 'test_setup']
  test(name, python, args: files(name + '.py'), protocol: 'tap', suite: 'static',
       env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'], timeout: 300)
endforeach
test('pinned_sources', python, args: files('test_pinned_sources.py'), protocol: 'tap', suite: ['static', 'nightly'],
     env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'], timeout: 600)
test('test_nightly', python, args: [files('test_nightly.py')], protocol: 'tap', suite: 'static',
     env: ['PYTHONPATH=' + root / 'harness', 'PYTHONDONTWRITEBYTECODE=1'], timeout: 300)
if host_machine.cpu_family() in ['x86_64', 'aarch64']
  plain = get_option('b_sanitize') == 'none' and not get_option('b_coverage') and not get_option('fuzz')
  most = plain and get_option('optimization') in ['1', '2', 's'] ? ['1200000'] : []
  test('runner_links', python, args: [files('test_runner.py'), run_exe, coalition_exe] + most, protocol: 'tap',
       suite: 'static')
endif
