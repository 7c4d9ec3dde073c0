organisms_src += files('cards.c', 'cases.c', 'clock.c', 'commands.c', 'driver.c', 'frame.c',
                       'machine.c', 'members.c', 'observe.c', 'report.c', 'snapshot.c', 'source.c',
                       'vacancies.c')
organisms_headers += 'span/span.h'
organisms_tests += {'span': files('test/test_span.c', 'test/bed.c', 'test/count.c')}
organisms_tests += {'span_caps': files('test/test_caps.c', 'test/bed.c', 'test/count.c')}
organisms_vectors += files('test/vectors.c', 'test/count.c')
organisms_bench += {'voices': files('bench/client.c', 'bench/voices.c')}
