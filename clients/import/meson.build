organisms_src += files('commands.c', 'drafts.c', 'export.c', 'exporting.c', 'known.c', 'match.c', 'merge.c', 'omitted.c', 'order.c',
  'plan.c', 'postponing.c', 'reading.c', 'report.c', 'session.c', 'shown.c', 'snapshot.c', 'texts.c', 'update.c', 'version.c')
organisms_tests += {'backlog_merge': files('test/test_merge.c')}
organisms_live += {'backlog_import': files('test/live_import.py'), 'backlog_update': files('test/live_update.py'),
  'backlog_damage': files('test/live_damage.py')}
organisms_interop += {'backlog_beads': files('test/interop_beads.py')}
