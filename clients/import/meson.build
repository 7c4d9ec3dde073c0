organisms_src += files('commands.c', 'export.c', 'exporting.c', 'known.c', 'match.c', 'omitted.c', 'order.c', 'plan.c',
  'reading.c', 'session.c', 'snapshot.c', 'texts.c')
organisms_heavy += {'backlog_import': files('test/live_import.py')}
