mosaik_src += files('deployment.c', 'entry.c', 'evidence.c', 'evidence_machine.c', 'image.c',
                    'machine.c', 'retirement.c', 'rosters.c', 'sessions.c', 'state.c', 'table.c',
                    'values.c')
