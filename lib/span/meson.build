organisms_src += files('backlog.c', 'cards.c', 'cases.c', 'clock.c', 'commands.c', 'driver.c', 'frame.c', 'gaps.c', 'machine.c',
  'members.c', 'missing.c', 'observe.c', 'page.c', 'report.c', 'runs.c', 'snapshot.c', 'source.c', 'vacancies.c')
organisms_src += custom_target(output: 'page_files.c', input: files('page.html', 'page.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'society_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_headers += 'span/span.h'
organisms_tests += {'span': files('test/test_span.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_caps': files('test/test_caps.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_runs': files('test/test_runs.c', 'test/bed.c', 'test/count.c')}
organisms_vectors += files('test/vectors.c', 'test/count.c')
organisms_bench += {'voices': files('bench/client.c', 'bench/voices.c')}
