organisms_src += files('a2a.c', 'acts.c', 'answer.c', 'ask.c', 'bid.c', 'call.c', 'card.c', 'catalog.c', 'door.c',
  'folder.c', 'home.c', 'http.c', 'items.c', 'journal.c', 'mandate.c', 'mcp.c', 'mcp_resources.c', 'mcp_tools.c',
  'proxy.c', 'purse.c', 'read.c', 'rpc.c', 'schema.c', 'service.c', 'speak.c', 'stdio.c', 'surfaces.c', 'tasks.c',
  'text.c')
organisms_src += files('channel.c', 'daemon.c', 'invoke.c', 'link.c', 'once.c', 'outline.c', 'relay.c', 'sessions.c',
  'setup.c', 'share.c', 'tickets.c', 'upkeep.c')
organisms_heavy += {'door_share': files('test/live_share.py')}
organisms_src += files('deeds.c', 'hosting.c', 'life.c', 'rent.c', 'rules.c', 'trial.c')
organisms_src += files('member.c', 'names.c', 'overview.c', 'team.c')
organisms_src += files('a2a_tasks.c', 'arguments.c', 'download.c', 'legend.c', 'reply.c')
organisms_src += files('artifact.c', 'hold.c', 'mail.c', 'outbox.c', 'sharing.c', 'transfer.c', 'wait.c', 'write.c')
organisms_src += files('tasks_first.c', 'tasks_history.c', 'tasks_show.c', 'tasks_view.c')
organisms_src += custom_target(output: 'door_files.c', input: 'tools.json',
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'door_files', meson.current_source_dir(), '@INPUT@'])
organisms_src += files('cursors.c', 'rollback.c')
organisms_src += files('page.c', 'page_data.c')
# The owners' page shares two files with the operators'.
organisms_src += custom_target(output: 'door_page_files.c',
  input: files('page/index.html', 'page/style.css', 'page/main.js', 'page/parts.js', 'page/backlog.js', 'page/task.js',
               'page/team.js', '../../src/node/monitor/page/dom.js', '../../src/node/monitor/page/icon.svg'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'door_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_tests += {'door': files('test/test_door.c')}
organisms_live += {'door_mcp': files('test/live_mcp.py'), 'door_http': files('test/live_http.py'),
                   'door_aio': files('test/live_aio.py')}
organisms_live += {'door_protocol': files('test/live_protocol.py'), 'door_a2a': files('test/live_a2a.py')}
organisms_live += {'door_sharing': files('test/live_sharing.py')}
organisms_live += {'door_tasks': files('test/live_tasks.py')}
organisms_live += {'door_compatibility': files('test/live_compatibility.py')}
organisms_heavy += {'door_reach': files('test/live_reach.py')}
organisms_heavy += {'door_frameworks': files('test/live_frameworks.py'), 'door_tokens': files('test/live_tokens.py')}
organisms_heavy += {'door_page': files('../../test/page/test_owners.py')}
organisms_vectors += files('test/vectors.c')
