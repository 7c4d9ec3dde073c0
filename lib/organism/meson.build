organisms_src += files('changes.c', 'composite.c', 'definition.c', 'driver.c', 'failures.c', 'io.c', 'machine.c',
  'run.c', 'testing.c', 'timers.c')
