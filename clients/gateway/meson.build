organisms_src += files('data/answer.c', 'data/arguments.c', 'data/catalog.c', 'data/folder.c', 'data/items.c',
  'data/legend.c', 'data/rules.c', 'data/schema.c', 'data/text.c')
organisms_src += files('directory/autostart.c', 'directory/cursors.c', 'directory/deeds.c', 'directory/home.c', 'directory/hosting.c',
  'directory/journal.c', 'directory/mandate.c', 'directory/proxy.c', 'directory/purse.c', 'directory/roots.c')
organisms_src += files('calls/acts.c', 'calls/call.c', 'calls/log.c', 'calls/member.c', 'calls/names.c',
  'calls/once.c', 'calls/rollback.c', 'calls/surfaces.c', 'calls/tickets.c')
organisms_src += files('tools/a2a_status.c', 'tools/a2a_tasks.c', 'tools/artifact.c', 'tools/ask.c', 'tools/bid.c', 'tools/budget.c',
  'tools/hold.c', 'tools/life.c', 'tools/mail.c', 'tools/old_mail.c', 'tools/outbox.c', 'tools/overview.c', 'tools/page_data.c',
  'tools/read.c', 'tools/rent.c', 'tools/speak.c', 'tools/table.c', 'tools/team.c', 'tools/transfer.c',
  'tools/wait.c', 'tools/wallet.c', 'tools/workspace.c', 'tools/write.c')
organisms_src += files('tools/tasks/cards.c', 'tools/tasks/news.c', 'tools/tasks/pages.c', 'tools/tasks/search.c',
  'tools/tasks/tags.c', 'tools/tasks/texts.c', 'tools/tasks/update.c', 'commands/task_lines.c')
organisms_src += files('tools/tasks/action.c', 'tools/tasks/finish.c',
  'tools/tasks/held_back.c', 'tools/tasks/history.c', 'tools/tasks/post.c', 'tools/tasks/review.c', 'tools/tasks/show.c', 'tools/tasks/take.c', 'tools/tasks/take_next.c',
  'tools/tasks/view.c')
organisms_src += files('tools/tasks/bulk.c', 'tools/tasks/find.c', 'tools/tasks/source_fields.c')
organisms_src += files('directory/segment_cache.c', 'tools/tasks/archived.c', 'tools/tasks/bulk_archive.c', 'tools/tasks/older.c',
  'tools/tasks/pieces.c', 'tools/tasks/restore.c', 'tools/tasks/scan.c')
organisms_src += files('tools/tasks/absence.c', 'tools/tasks/owner_answers.c')
organisms_live += {'gateway_owner_answers': files('test/live_owner_answers.py')}
organisms_src += files('tools/tasks/erase.c', 'tools/tasks/erased.c', 'tools/tasks/redact.c')
organisms_live += {'gateway_archived': files('../../test/page/test_archived_tasks.py')}
organisms_src += files('protocols/a2a.c', 'protocols/card.c', 'protocols/download.c', 'protocols/http.c', 'protocols/oauth.c',
  'protocols/mcp.c', 'protocols/mcp_calls.c', 'protocols/mcp_resources.c', 'protocols/mcp_tools.c', 'protocols/reply.c', 'protocols/rpc.c',
  'protocols/stdio.c')
organisms_src += files('daemon/channel.c', 'daemon/lifecycle.c', 'daemon/link.c', 'daemon/sessions.c',
  'daemon/setup.c', 'daemon/share.c', 'daemon/upkeep.c')
organisms_src += files('commands/explain.c', 'data/errors.c')
organisms_src += files('directory/client_settings.c', 'directory/commit_hook.c', 'directory/mandate_edit.c', 'tools/hook_warning.c')
organisms_src += files('calls/last_copy.c', 'calls/outage.c', 'directory/kept.c', 'tools/answers.c', 'tools/copies.c', 'tools/offline.c',
  'tools/tasks/cited.c', 'tools/tasks/context.c', 'tools/tasks/heads.c')
organisms_live += {'gateway_offline_reads': files('test/live_offline_reads.py')}
organisms_src += files('calls/lookups.c', 'tools/tasks/hints.c', 'tools/tasks/short_ids.c')
organisms_src += files('data/envelope.c', 'directory/pins.c', 'tools/private.c', 'tools/staged.c', 'commands/keys.c')
organisms_live += {'gateway_private': files('../../test/page/test_private_messages.py')}
organisms_src += files('calls/attempts.c', 'tools/changes.c', 'tools/watches.c')
organisms_src += files('tools/notes.c', 'tools/organism_call.c')
organisms_src += files('tools/erase_artifacts.c', 'tools/erased_artifacts.c', 'tools/remove_artifact.c')
organisms_src += files('tools/erase_mail.c', 'tools/erase_notes.c', 'tools/erased_posts.c')
organisms_live += {'gateway_members': files('../../test/page/test_member_marks.py')}
organisms_live += {'gateway_notes': files('test/live_notes.py')}
organisms_tests += {'gateway_envelope': files('test/test_envelope.c')}
organisms_src += files('commands/daemon.c', 'commands/invoke.c', 'commands/outline.c', 'commands/page.c',
  'commands/relay.c', 'commands/resync.c', 'commands/service.c', 'commands/trial.c',
  'commands/trial_record.c', 'commands/interruption.c')
organisms_src += files('past/convert.c', 'protocols/mcp_names.c')
organisms_src += files('directory/workers.c', 'tools/reservations.c', 'tools/worktrees.c', 'tools/tasks/claims.c', 'commands/check_commit.c')
organisms_src += files('data/git_urls.c', 'directory/checkout.c', 'directory/defaults.c', 'directory/git.c', 'directory/repository.c')
organisms_src += files('calls/connection.c', 'calls/moves.c', 'calls/site.c', 'directory/repositories.c', 'protocols/mcp_roots.c',
  'tools/tasks/checkout.c')
organisms_src += files('commands/watch.c', 'directory/state.c', 'tools/news.c')
organisms_live += {'gateway_news': files('test/live_news.py')}
organisms_live += {'gateway_checkouts': files('test/live_checkouts.py')}
organisms_live += {'gateway_workers': files('test/live_workers.py')}
organisms_live += {'gateway_git': files('test/live_git.py')}
organisms_tests += {'gateway_repository': files('test/test_repository.c')}
organisms_live += {'gateway_share': files('test/live_share.py')}
organisms_generated += custom_target(output: 'door_files.c', input: 'tools.json',
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'door_files', meson.current_source_dir(), '@INPUT@'])
organisms_src += files('calls/approvals.c', 'tools/approve.c', 'commands/approvals.c', 'commands/markdown.c')
organisms_src += files('tools/page_filter.c', 'tools/page_mail.c', 'tools/page_notes.c', 'tools/page_task.c')
organisms_src += files('calls/stored.c', 'commands/queue.c', 'directory/queue_files.c', 'tools/queue/admission.c',
  'tools/queue/arrival.c', 'tools/queue/conflicts.c', 'tools/queue/delivery.c',
  'tools/queue/intake.c', 'tools/queue/owner.c', 'tools/queue/report.c')
organisms_live += {'gateway_offline_backlog': files('test/live_offline_backlog.py')}
organisms_live += {'gateway_queue': files('test/live_queue.py'), 'gateway_queue_seeded': files('test/live_queue_seeded.py')}
# The owners' page shares two files with the operators'.
organisms_generated += custom_target(output: 'door_page_files.c',
  input: files('page/index.html', 'page/style.css', 'page/main.js', 'page/parts.js', 'page/backlog.js', 'page/task.js',
               'page/api.js', 'page/aside.js', 'page/editor.js', 'page/forms.js', 'page/markdown.js', 'page/needs.js',
               'page/address.js', 'page/board.js', 'page/code.js', 'page/erase.js', 'page/filters.js', 'page/notes.js', 'page/queue.js',
               'page/team.js', '../../src/node/monitor/page/dom.js', '../../src/node/monitor/page/icon.svg'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'door_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_tests += {'gateway': files('test/test_door.c')}
organisms_live += {'gateway_mcp': files('test/live_mcp.py'), 'gateway_http': files('test/live_http.py'),
                   'gateway_aio': files('test/live_aio.py')}
organisms_live += {'gateway_protocol': files('test/live_protocol.py'), 'gateway_a2a': files('test/live_a2a.py')}
organisms_live += {'gateway_sharing': files('test/live_sharing.py')}
organisms_src += files('protocols/brief.c', 'tools/tasks/aside.c', 'tools/tasks/resumed.c', 'tools/tasks/titles.c', 'tools/tasks/withheld.c')
organisms_live += {'gateway_aside': files('test/live_aside.py'), 'gateway_withholding': files('test/live_withholding.py')}
organisms_live += {'gateway_tasks': files('test/live_tasks.py'), 'gateway_task_edits': files('test/live_task_edits.py')}
organisms_live += {'gateway_conversion': files('test/live_conversion.py')}
organisms_live += {'gateway_reach': files('test/live_reach.py')}
organisms_live += {'gateway_far_claims': files('test/live_far_claims.py')}
organisms_live += {'gateway_retries': files('test/live_retries.py')}
organisms_live += {'gateway_downloads': files('test/live_downloads.py')}
organisms_live += {'gateway_full_disk': files('test/live_full_disk.py')}
organisms_live += {'gateway_frameworks': files('test/live_frameworks.py'), 'gateway_tokens': files('test/live_tokens.py')}
organisms_live += {'gateway_page': files('../../test/page/test_owners.py'),
                    'gateway_page_backlog': files('../../test/page/test_owner_backlog.py'),
                    'gateway_page_actions': files('../../test/page/test_owner_actions.py')}
organisms_vectors += files('test/vectors.c')
organisms_live += {'gateway_approvals': files('../../test/page/test_approvals.py'),
                   'gateway_page_server': files('../../test/page/test_owner_server.py')}
organisms_src += files('calls/key_changes.c', 'calls/member_list.c')
organisms_src += files('directory/floor.c', 'tools/handover.c')
organisms_src += files('calls/ranges.c', 'calls/scans.c', 'calls/transactions.c', 'data/bounds.c')
organisms_live += {'gateway_ranges': files('test/live_ranges.py')}
organisms_live += {'gateway_context': files('test/live_context.py')}
organisms_live += {'gateway_claims': files('test/live_claims.py')}
organisms_live += {'gateway_worker_names': files('test/live_worker_names.py')}
organisms_live += {'gateway_absence': files('test/live_absence.py')}
organisms_src += files('commands/serve.c', 'data/exact.c', 'data/route.c', 'protocols/rest.c', 'protocols/rest_read.c',
  'protocols/rest_history.c', 'protocols/rest_transaction.c', 'protocols/rest_watch.c')
if get_option('b_sanitize') == 'none' # its organism loads the library into a plain Python
  organisms_live += {'gateway_routes': files('test/live_routes.py'), 'gateway_certified': files('test/live_certified.py')}
  organisms_live += {'gateway_call_tools': files('test/live_call_tools.py')}
endif
