mosaik_src += files('byzantine/intake.c', 'byzantine/seals.c', 'byzantine/sightings.c')
mosaik_src += files('certificates/conflicts.c', 'certificates/heads.c', 'certificates/marks.c',
  'certificates/overdue.c', 'certificates/recorded.c', 'certificates/results.c', 'certificates/stall.c', 'certificates/testimony.c',
  'certificates/withheld.c')
mosaik_src += files('files/add.c', 'files/clients.c', 'files/disk.c', 'files/fetch.c', 'files/index.c',
  'files/offline.c', 'files/peers.c', 'files/receive.c', 'files/report.c', 'files/serve.c', 'files/store.c',
  'files/upkeep.c', 'files/wire.c', 'files/writer.c')
mosaik_src += files('leader/censorship.c', 'leader/neglect.c', 'leader/reports.c', 'leader/slow_disk.c')
mosaik_src += files('member/code.c', 'member/code_in_force.c', 'member/described.c', 'member/full_disk.c',
  'member/group.c', 'member/headroom.c', 'member/level.c', 'member/life.c', 'member/purge.c', 'member/revise.c',
  'member/status.c', 'member/stored.c', 'member/time.c', 'member/trace.c', 'member/trusted.c', 'member/turn.c',
  'member/undecided.c', 'member/warning.c', 'member/written.c')
mosaik_src += files('readers/replica.c', 'readers/serve.c', 'readers/serve_erased.c', 'readers/serve_older.c',
  'readers/serve_reader.c')
mosaik_src += files('recovery/diverged.c', 'recovery/mend.c', 'recovery/recover.c', 'recovery/rejoin.c',
  'recovery/restored.c', 'recovery/rollback.c')
mosaik_src += files('removal/ballot.c', 'removal/removal.c', 'removal/removal_agree.c', 'removal/removal_ask.c',
  'removal/removal_doubt.c', 'removal/removal_log.c', 'removal/removal_restart.c', 'removal/removal_talk.c')
mosaik_src += files('replication/apply.c', 'replication/batch.c', 'replication/candidacy.c', 'replication/catch_up.c',
  'replication/drive.c', 'replication/gather.c', 'replication/placement.c', 'replication/quiet.c')
mosaik_src += files('requests/admit.c', 'requests/barriers.c', 'requests/exec.c', 'requests/pacing.c',
  'requests/pending.c', 'requests/proving.c', 'requests/query.c', 'requests/signed.c')
mosaik_src += files('roster/carry.c', 'roster/carry_status.c', 'roster/course.c', 'roster/ended.c', 'roster/epoch.c',
  'roster/fork.c', 'roster/found.c', 'roster/handover.c', 'roster/lineage.c', 'roster/members.c', 'roster/operate.c',
  'roster/prepare.c', 'roster/reseat.c', 'roster/reserved.c', 'roster/standby.c', 'roster/unlisted.c')
mosaik_src += files('skips/bypass.c', 'skips/completed.c', 'skips/doubts.c', 'skips/rewind.c', 'skips/settle.c',
  'skips/stances.c')
mosaik_src += files('snapshots/snap_carry.c', 'snapshots/snap_check.c', 'snapshots/snap_fetch.c',
  'snapshots/snap_give.c', 'snapshots/snap_judge.c', 'snapshots/snap_load.c', 'snapshots/snap_take.c')
mosaik_src += files('transport/admission.c', 'transport/beat.c', 'transport/dispatch.c', 'transport/hub.c',
  'transport/outbox.c', 'transport/peers.c', 'transport/wire.c')
