mosaik_src += files('conflicts.c', 'prepare.c', 'testimony.c')
mosaik_src += files('admission.c', 'apply.c', 'beat.c', 'candidacy.c', 'course.c', 'drive.c',
                    'epoch.c', 'exec.c', 'found.c', 'group.c', 'handover.c', 'heads.c', 'hub.c', 'level.c',
                    'life.c', 'lineage.c', 'marks.c', 'members.c', 'mend.c', 'operate.c',
                    'outbox.c', 'overdue.c', 'peers.c', 'pending.c', 'placement.c', 'query.c', 'quiet.c',
                    'recover.c', 'replica.c', 'reseat.c', 'revise.c',
                    'rollback.c', 'serve.c', 'serve_reader.c',
                    'snap_fetch.c', 'snap_give.c', 'snap_take.c', 'status.c', 'time.c', 'trace.c',
                    'stored.c', 'turn.c', 'warning.c', 'wire.c', 'written.c')
mosaik_src += files('rejoin.c', 'seals.c', 'sightings.c', 'snap_check.c', 'snap_judge.c', 'snap_load.c',
                    'trusted.c', 'withheld.c')
mosaik_src += files('admit.c', 'barriers.c', 'batch.c', 'neglect.c', 'proving.c', 'signed.c')
mosaik_src += files('ballot.c', 'removal.c', 'removal_agree.c', 'removal_ask.c', 'removal_log.c',
                    'removal_restart.c', 'removal_talk.c')
mosaik_src += files('censorship.c', 'intake.c', 'reports.c', 'slow_disk.c')
