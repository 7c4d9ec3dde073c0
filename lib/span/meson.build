organisms_src += files('backlog.c', 'cards.c', 'carry.c', 'carry_driver.c', 'cases.c', 'clock.c', 'commands.c', 'descent.c', 'descent_driver.c', 'driver.c', 'frame.c', 'gaps.c', 'late.c', 'losses.c', 'machine.c',
  'members.c', 'missing.c', 'observe.c', 'page.c', 'pins.c', 'report.c', 'runs.c', 'snapshot.c', 'source.c', 'vacancies.c')
organisms_generated += custom_target(output: 'page_files.c', input: files('page.html', 'page.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'society_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_src += files('lattices.c', 'map.c', 'observer.c', 'publish.c', 'questions.c', 'ranks.c', 'reporter.c')
organisms_headers += ['span/span.h', 'span/lattices.h', 'span/observer.h', 'span/publish.h', 'span/ranks.h']
organisms_tests += {'span': files('test/test_span.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_caps': files('test/test_caps.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_runs': files('test/test_runs.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_carry': files('test/test_carry.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_descent': files('test/test_descent.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'lying_observer': files('../../test/organisms/test_lying_observer.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'operator_key': files('../../test/organisms/test_operator_key.c', 'test/bed.c', 'test/count.c')}
organisms_vectors += files('test/vectors.c', 'test/count.c')
organisms_bench += {'voices': files('bench/client.c', 'bench/voices.c')}
organisms_vectors += files('test/observers/forecasters.c', 'test/observers/task_model.c', 'test/observers/vectors.c')
organisms_live += {'societies': files('test/observers/live_societies.py')}
organisms_long += {'societies_long': files('test/observers/long_societies.py')}
