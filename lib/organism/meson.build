organisms_src += files('describe.c', 'diagnostics.c', 'repeats.c', 'samples.c')
organisms_src += files('changes.c', 'closed.c', 'composite.c', 'crypto.c', 'definition.c', 'driver.c', 'failures.c', 'generate.c', 'io.c', 'machine.c',
  'run.c', 'script.c', 'testing.c', 'timers.c')
organisms_src += files('growth.c', 'guard.c', 'note.c', 'offline.c')
organisms_src += files('joining.c', 'penalties.c', 'queries.c', 'reads.c', 'reports.c')
organisms_src += files('code.c', 'state_limit.c', 'waits.c', 'succession.c')
organisms_src += files('declared.c', 'encoded.c')
organisms_src += files('former.c', 'provenance.c', 'provenance_fetch.c')
