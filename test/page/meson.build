# The handshake's page in a browser. Ends with 77, skipped, where there is no Chromium, so the
# exit status judges and not the TAP lines.
test('check_page', python, args: [apart, files('check_page.py'), coalition_exe], suite: 'page',
     timeout: 600)
# The operators' page: its data, the page in Chromium, and the dashboard and alerts in Prometheus.
foreach name : ['data', 'browser', 'prometheus']
  test('monitor_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe],
       protocol: 'tap', suite: 'page', timeout: 600)
endforeach
test('monitor_unit', executable('test_page', 'test_page.c', dependencies: [mosaik_dep, cmocka_dep]),
     protocol: 'tap', env: 'CMOCKA_MESSAGE_OUTPUT=TAP', suite: 'unit')
# `up --web`: its server, and its pages in Chromium.
test('web_server', python, args: [apart, files('test_web_server.py'), coalition_exe], protocol: 'tap', suite: 'page', timeout: 300)
if get_option('b_sanitize') == 'none'  # its Python loads the library
  foreach name : ['web_pages', 'history_page']
    test(name, python, args: [apart, files('test_' + name + '.py'), coalition_exe, meson.project_build_root() / 'client'],
         env: ['PYTHONPATH=' + root / 'python', 'MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONDONTWRITEBYTECODE=1'],
         depends: mosaik_ffi, protocol: 'tap', suite: 'page', timeout: 1800)
  endforeach
endif
