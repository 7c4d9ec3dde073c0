mosaik_src += files('client/addresses.c',
  'client/bond.c', 'client/bond_status.c', 'client/call.c', 'client/carried.c', 'client/clock.c',
  'client/collection.c', 'client/consistency.c', 'client/exec.c', 'client/feed.c', 'client/file_fetch.c',
  'client/file_transfer.c', 'client/file_upload.c', 'client/lease.c', 'client/map.c', 'client/memory.c',
  'client/network.c', 'client/peers.c', 'client/probe.c', 'client/quoting.c', 'client/renew.c', 'client/request.c',
  'client/revocations.c', 'client/rosters.c', 'client/standing.c', 'client/stream.c', 'client/succession.c',
  'client/strangers.c', 'client/transaction.c')
mosaik_src += files('client/ancestors.c', 'client/history.c', 'host/history.c', 'proof/ancestry_chain.c',
  'proof/ancestry_check.c')
mosaik_src += files('client/ended.c', 'host/history_sync.c', 'host/tombstone_serve.c', 'host/tombstones.c',
  'host/tombstone_exec.c', 'proof/tombstone.c', 'status/pursuit.c')
mosaik_src += files('code/download.c', 'code/report.c', 'code/server.c', 'code/wire.c')
mosaik_src += files('host/carry.c', 'host/certified.c', 'host/collections_machine.c', 'host/countdown.c',
  'host/driver.c', 'host/driver_metrics.c', 'host/driver_page.c', 'host/host.c', 'host/hosted.c', 'host/member.c',
  'host/mirror.c', 'host/newest.c', 'host/node.c', 'host/notes.c', 'host/operate.c', 'host/relaying.c', 'host/reopen.c', 'host/replay.c',
  'host/freed.c', 'host/freeing.c', 'host/lost.c', 'host/replay_skips.c', 'host/reserved.c', 'host/trace.c')
mosaik_src += files('monitor/http.c', 'monitor/metrics.c', 'monitor/page.c', 'monitor/page_coalition.c',
  'monitor/page_commits.c', 'monitor/page_history.c', 'monitor/page_overview.c', 'monitor/page_token.c',
  'monitor/series.c', 'monitor/trends.c')
mosaik_src += files('proof/anchor.c', 'proof/answer_check.c', 'proof/archive.c', 'proof/archive_disk.c',
  'proof/archive_erase.c', 'proof/archive_extend.c', 'proof/archive_lookup.c', 'proof/evidence_feed.c',
  'proof/evidence_page.c', 'proof/excerpt_check.c', 'proof/excerpt_fetch.c', 'proof/handovers.c', 'proof/inquiry.c',
  'proof/proof_check.c', 'proof/prove.c', 'proof/range_check.c', 'proof/range_read.c')
mosaik_src += files('client/query.c', 'client/read_transaction.c', 'proof/key_read.c', 'proof/query_check.c', 'proof/scan.c')
mosaik_src += files('client/receipt.c', 'proof/receipt_check.c')
mosaik_src += files('proposals/client.c', 'proposals/disk.c', 'proposals/gather.c', 'proposals/intake.c',
  'proposals/record.c', 'proposals/seating.c', 'proposals/serve.c', 'proposals/spread.c', 'proposals/table.c',
  'proposals/recovery.c', 'proposals/survey.c', 'proposals/wire.c')
mosaik_src += files('status/build_id.c', 'status/caps.c', 'status/code.c', 'status/describe.c', 'status/files.c',
  'status/forward.c', 'status/recheck.c', 'status/health.c', 'status/operate_client.c', 'status/retention.c', 'status/runs.c',
  'status/skips.c', 'status/stall.c', 'status/status.c', 'status/status_client.c', 'status/status_network.c', 'status/survey.c',
  'status/trace_client.c', 'status/ordering.c', 'status/reports.c', 'status/findings.c',
  'status/peer_status.c', 'status/restarts.c', 'status/asker.c', 'status/insiders.c', 'status/withhold.c')
mosaik_src += files('journal/drop.c', 'journal/embedded.c', 'journal/fill.c', 'journal/folder.c', 'journal/hosts.c', 'journal/keeper.c', 'journal/lineage.c',
  'journal/present.c', 'journal/reader.c', 'journal/serve.c', 'journal/take.c')
mosaik_src += files('when/when.c', 'when/when_items.c', 'when/when_sources.c')
# The operators' page.
mosaik_generated += custom_target(output: 'page_files.c',
  input: files('monitor/page/index.html', 'monitor/page/icon.svg', 'monitor/page/style.css', 'monitor/page/charts.js', 'monitor/page/dom.js',
               'monitor/page/coalition.js', 'monitor/page/format.js', 'monitor/page/health.js', 'monitor/page/main.js', 'monitor/page/views.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'mk_page_files',
            meson.current_source_dir() / 'monitor/page', '@INPUT@'])
