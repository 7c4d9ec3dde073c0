organisms_src += files('http.c', 'json.c', 'reader.c', 'text.c')
