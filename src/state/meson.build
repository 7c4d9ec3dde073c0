mosaik_src += files('cap.c', 'deployment.c', 'entry.c', 'evidence.c', 'evidence_descent.c', 'evidence_machine.c', 'image.c',
                    'machine.c', 'outcome.c', 'points.c', 'retirement.c', 'rosters.c', 'sessions.c', 'state.c', 'table.c',
                    'revision.c', 'values.c')
mosaik_src += files('capacity.c', 'filling.c', 'restore.c', 'room.c', 'series.c', 'slices.c')
mosaik_src += files('access.c', 'erasure.c', 'headroom.c', 'insisting.c', 'ordering.c', 'reconfigure.c', 'runs.c', 'skips.c', 'statements.c')
mosaik_src += files('admissions.c', 'adoption.c', 'cancellations.c', 'carry.c', 'closing.c', 'fork.c', 'handover.c', 'handover_statement.c', 'readings.c', 'requests.c', 'solo.c', 'writes.c')
