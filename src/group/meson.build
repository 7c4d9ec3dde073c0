mosaik_src += files('admin/access.c', 'admin/stating.c', 'admin/code_in_force.c', 'admin/described.c', 'admin/insist.c', 'admin/level.c', 'admin/operate.c', 'admin/revise.c')
mosaik_src += files('certificates/completed.c', 'certificates/conflicts.c', 'certificates/heads.c',
  'certificates/overdue.c', 'certificates/recorded.c', 'certificates/rejoin.c', 'certificates/results.c',
  'certificates/seals.c', 'certificates/sightings.c', 'certificates/stall.c', 'certificates/testimony.c',
  'certificates/kept.c', 'certificates/signers.c', 'certificates/withheld.c')
mosaik_src += files('core/admission.c', 'core/code.c', 'core/course.c', 'core/facts.c', 'core/handover.c',
  'core/life.c', 'core/members.c', 'core/notices.c', 'core/order.c', 'core/outbox.c', 'core/removals.c',
  'core/restraints.c', 'core/room.c', 'core/rosters.c', 'core/send.c', 'core/shown.c', 'core/slice.c',
  'core/consent.c', 'core/present.c', 'core/time.c', 'core/trusted.c',
  'core/wake.c', 'core/wire.c', 'core/written.c')
mosaik_src += files('files/add.c', 'files/clients.c', 'files/disk.c', 'files/fetch.c', 'files/index.c',
  'files/offline.c', 'files/peers.c', 'files/receive.c', 'files/report.c', 'files/serve.c', 'files/store.c',
  'files/upkeep.c', 'files/wire.c', 'files/writer.c')
mosaik_src += files('member/events.c', 'member/group.c', 'member/invariants.c', 'member/status.c', 'member/stored.c',
  'member/handoff.c', 'member/turn.c')
mosaik_src += files('past/migration.c')
mosaik_src += files('raft/batch.c', 'raft/beat.c', 'raft/candidacy.c', 'raft/catch_up.c', 'raft/censorship.c',
  'raft/commands.c', 'raft/drive.c', 'raft/fork.c', 'raft/gather.c', 'raft/inputs.c', 'raft/marks.c',
  'raft/neglect.c', 'raft/placement.c', 'raft/prepare.c', 'raft/quiet.c', 'raft/raft.c', 'raft/reads.c',
  'raft/recover.c', 'raft/reports.c', 'raft/role.c', 'raft/rollback.c', 'raft/settle.c', 'raft/slow_disk.c',
  'raft/snapshots.c', 'raft/start.c', 'raft/status.c', 'raft/switching.c', 'raft/voter_news.c', 'raft/voters.c')
mosaik_src += files('raft/frozen/ballot.c', 'raft/frozen/intake.c', 'raft/frozen/removal.c', 'raft/frozen/removal_agree.c',
  'raft/frozen/removal_ask.c', 'raft/frozen/removal_doubt.c', 'raft/frozen/removal_log.c',
  'raft/frozen/removal_restart.c', 'raft/frozen/removal_talk.c')
mosaik_src += files('readers/held.c', 'readers/serve.c', 'readers/serve_erased.c', 'readers/serve_reader.c')
mosaik_src += files('recovery/forced.c', 'recovery/loss.c', 'recovery/mend.c', 'recovery/restored.c',
  'recovery/standing.c')
mosaik_src += files('raft/invariants.c', 'simplex/invariants.c', 'simplex/restart.c', 'simplex/wishes.c')
mosaik_src += files('replication/apply.c', 'replication/install.c', 'replication/recorder.c', 'replication/trace.c')
mosaik_src += files('requests/admit.c', 'requests/barriers.c', 'requests/exec.c', 'requests/pacing.c',
  'requests/direct.c', 'requests/writes.c', 'requests/pending.c', 'requests/proving.c', 'requests/query.c', 'requests/signed.c', 'requests/costs.c',
  'requests/awaiting.c', 'requests/dissent.c', 'requests/lanes.c', 'requests/limits.c', 'requests/polled.c',
  'requests/removed_keys.c', 'requests/throttle.c')
mosaik_src += files('roster/carry.c', 'roster/carry_status.c', 'roster/diverged.c', 'roster/ended.c', 'roster/epoch.c',
  'roster/found.c', 'roster/lineage.c', 'roster/replace.c', 'roster/reseat.c', 'roster/reserved.c', 'roster/slots.c',
  'roster/founding.c', 'roster/standby.c', 'roster/switched.c', 'roster/unlisted.c')
mosaik_src += files('simplex/blocks.c', 'simplex/change.c', 'simplex/driver.c', 'simplex/epochs.c', 'simplex/formats.c',
  'simplex/evidence.c', 'simplex/instance.c', 'simplex/journal.c', 'simplex/links.c', 'simplex/log.c', 'simplex/payload.c',
  'simplex/batching.c', 'simplex/conduct.c', 'simplex/duties.c', 'simplex/pace.c', 'simplex/role.c', 'simplex/shares.c',
  'simplex/queues.c', 'simplex/reads.c', 'simplex/seat.c', 'simplex/snapshots.c', 'simplex/start.c', 'simplex/status.c',
  'simplex/submit.c', 'simplex/transfer.c')
mosaik_src += files('skips/bypass.c', 'skips/doubts.c', 'skips/rewind.c', 'skips/stances.c')
mosaik_src += files('snapshots/snap_carry.c', 'snapshots/snap_check.c', 'snapshots/snap_fetch.c', 'snapshots/snap_install.c',
  'snapshots/snap_give.c', 'snapshots/snap_judge.c', 'snapshots/snap_load.c', 'snapshots/snap_memory.c', 'snapshots/snap_take.c')
mosaik_src += files('transport/dispatch.c', 'transport/hub.c', 'transport/peers.c', 'transport/replica.c')
mosaik_src += files('upkeep/absence.c', 'upkeep/capacity.c', 'upkeep/comeback.c', 'upkeep/retention.c')
mosaik_src += files('upkeep/full_disk.c', 'upkeep/headroom.c', 'upkeep/purge.c', 'upkeep/undecided.c',
  'upkeep/probe.c', 'upkeep/warning.c')
