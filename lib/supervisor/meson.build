organisms_src += files('launchd.c', 'process.c', 'program.c', 'start.c', 'supervisor.c', 'unit.c')
