organisms_src += files('beads.c', 'bounds.c', 'damage.c', 'encoding.c', 'folder.c', 'front.c', 'github.c', 'load.c', 'markdown.c', 'reader.c',
  'records.c', 'taskmaster.c')
organisms_tests += {'backlog_formats': files('test/test_backlog_formats.c')}
