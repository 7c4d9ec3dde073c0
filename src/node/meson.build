mosaik_src += files('bond.c', 'build_id.c', 'collection.c', 'collections_machine.c', 'exec.c', 'feed.c', 'host.c', 'http.c', 'map.c', 'memory.c', 'mirror.c', 'metrics.c', 'network.c', 'node.c', 'operate.c', 'operate_client.c', 'peers.c', 'renew.c', 'replay.c', 'revocations.c', 'standing.c', 'status.c', 'status_client.c', 'status_network.c', 'stream.c', 'trace.c', 'trace_client.c', 'when.c', 'when_items.c', 'when_sources.c')
mosaik_src += files('evidence_feed.c', 'evidence_page.c', 'probe.c', 'proof_check.c', 'prove.c', 'retention.c', 'succession.c', 'survey.c')
mosaik_src += files('answer_check.c', 'archive.c')
mosaik_src += files('driver.c', 'driver_metrics.c', 'driver_page.c', 'notes.c', 'series.c', 'health.c')
mosaik_src += files('lease.c', 'quoting.c', 'request.c', 'transaction.c')
mosaik_src += files('certified.c', 'clock.c', 'countdown.c')
mosaik_src += files('caps.c', 'member.c')
# The operators' page.
mosaik_src += files('page.c', 'page_commits.c', 'page_history.c', 'page_overview.c', 'page_token.c', 'trends.c')
mosaik_src += custom_target(output: 'page_files.c',
  input: files('page/index.html', 'page/icon.svg', 'page/style.css', 'page/charts.js', 'page/dom.js',
               'page/format.js', 'page/health.js', 'page/main.js', 'page/views.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'mk_page_files',
            meson.current_source_dir() / 'page', '@INPUT@'])
