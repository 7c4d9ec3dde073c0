organisms_src += files('http.c', 'json.c', 'reader.c', 'retry.c', 'text.c')
organisms_tests += {'web_json': files('test/test_json.c'), 'web_retry': files('test/test_retry.c')}
