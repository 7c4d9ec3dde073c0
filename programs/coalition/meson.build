# One binary; help/README.md says how to add a command.
coalition_generated = []
coalition_src = files('cli/entry.c', 'cli/self.c', 'cli/starting.c')
coalition_src += files('audit/check_eventlog.c', 'audit/check_history.c', 'audit/check_jwt.c',
  'audit/check_conflict.c', 'audit/check_proof.c', 'audit/proven_answer.c',
  'audit/check_tdx.c', 'audit/cmd_check.c', 'audit/cmd_replay.c',
  'audit/replay_audit.c', 'audit/replay_chain.c', 'audit/replay_evidence.c', 'audit/restless.c',
  'audit/check_upgrade.c', 'audit/upgrade_changes.c', 'audit/upgrade_trial.c')
coalition_src += files('cli/agent.c', 'cli/durable.c', 'cli/health.c', 'cli/json_values.c', 'cli/keyfile.c',
  'cli/names.c', 'cli/node_address.c', 'cli/options.c', 'cli/program.c', 'cli/service_commands.c', 'cli/service_spawn.c',
  'cli/service_tool.c', 'cli/signing.c', 'cli/terminal.c', 'cli/tilde.c', 'cli/trace.c', 'cli/usage.c')
coalition_src += files('data/cmd_code.c')
coalition_src += files('csv/export.c', 'csv/import.c', 'csv/progress.c', 'csv/rows.c', 'csv/sending.c', 'csv/syntax.c')
coalition_src += files('audit/cmd_history.c')
coalition_src += files('data/cmd_bind.c', 'data/cmd_call.c', 'data/query_watch.c',
                       'data/cmd_collection.c', 'data/cmd_entry.c',
  'data/proof_file.c',
  'data/cmd_stream.c', 'data/cmd_watch.c', 'data/collection_lease.c', 'data/collection_surface.c',
  'data/collection_text.c', 'data/collection_txn.c', 'data/collection_write.c', 'data/entry_print.c', 'data/entry_watch.c',
  'data/collection_entry.c', 'data/entry_get.c', 'data/entry_newest.c', 'data/entry_range.c', 'data/entry_surface.c', 'data/key_range.c')
coalition_src += files('cli/complain.c', 'cli/confirm.c', 'cli/examined.c', 'cli/followed.c', 'cli/target.c', 'cli/target_words.c')
coalition_src += files('doctor/cmd_doctor.c', 'doctor/committees.c', 'doctor/files.c', 'doctor/member.c', 'doctor/network.c', 'doctor/probe.c')
coalition_src += files('doctor/choices.c', 'doctor/code.c', 'doctor/gaps.c', 'doctor/hooks.c', 'doctor/skips.c', 'doctor/up_logs.c')
coalition_src += files('files/cmd_compose.c', 'files/cmd_deploy.c', 'files/cmd_diff.c', 'files/cmd_emulator.c', 'files/cmd_freeze.c',
  'files/cmd_anchor.c',
  'files/cmd_handshake.c', 'files/cmd_id.c', 'files/cmd_key.c', 'files/cmd_new.c', 'files/cmd_organism.c',
  'files/cmd_services.c', 'files/cmd_verify.c', 'files/verify_keys.c')
coalition_src += files('image/boot.c', 'image/boot_child.c', 'image/boot_console.c', 'image/boot_input.c', 'image/check.c')
coalition_src += files('image/assemble.c', 'image/build.c', 'image/contents.c',
  'image/debian.c', 'image/firmware.c', 'image/gather.c', 'image/kernel.c', 'image/measure.c', 'image/verify.c')
coalition_src += files('node/cmd_relay.c', 'node/node_founding.c', 'node/node_guard.c')
coalition_src += files('node/host_configure.c', 'node/host_dir.c', 'node/host_init.c')
coalition_src += files('node/host_founding.c', 'node/host_ports.c', 'node/host_public.c', 'node/host_progress.c', 'node/host_setup.c', 'node/host_start.c')
coalition_src += files('files/compose_hosts.c', 'files/digests.c')
subdir('build')
coalition_src += files('code/code_engine.c', 'code/code_view.c', 'code/code_wait.c', 'cli/program_io.c')
subdir('determinism')
coalition_src += files('node/change_text.c', 'node/host_additions.c', 'node/present_read.c', 'node/proposal_texts.c',
  'node/quorum_consent.c', 'node/rotation_text.c')
coalition_src += files('node/host_agree.c', 'node/host_owner.c', 'node/host_remove.c',
  'node/host_join.c', 'node/join_survey.c',
  'node/host_address.c',
  'node/host_relays.c',
  'node/relay_rosters.c',
  'files/handshake_reach.c',
  'node/host_budget.c', 'node/host_edit.c', 'node/host_journal.c', 'node/host_origins.c', 'node/host_quorum.c',
  'node/journal_settings.c')
coalition_src += files('node/host_recover.c', 'node/recovery_text.c', 'operate/restore_start.c')
coalition_src += files('node/access_text.c', 'node/host_operator.c', 'operate/access_request.c', 'operate/may_stop.c', 'operate/access_target.c',
  'operate/cmd_writers.c')
coalition_src += files('fork/choose.c', 'fork/cmd_fork.c', 'fork/fork_code.c', 'fork/new_node.c', 'fork/public.c', 'fork/report.c',
  'fork/source.c', 'fork/stage.c', 'fork/state.c', 'fork/survey.c')
coalition_src += files('node/cmd_host.c', 'node/node_process.c', 'node/cmd_page.c',
  'node/host_file.c', 'node/host_settings.c', 'node/init.c', 'node/node_log.c')
coalition_src += files('operate/backup_directory.c', 'operate/backup_store.c', 'operate/backup_writer.c',
  'operate/restore_code.c', 'operate/restore_directory.c', 'operate/restore_files.c')
coalition_src += files('operate/backup_files.c', 'operate/backup_load.c', 'operate/backup_manifest.c',
  'operate/backup_node.c', 'operate/check_states.c', 'operate/cmd_backup.c', 'operate/cmd_committee.c',
  'operate/committee_change.c', 'operate/committee_show.c', 'operate/committee_print.c',
  'operate/owners.c', 'operate/removal.c', 'operate/roster_change.c',
  'operate/cmd_handover.c',
  'operate/cmd_restore.c', 'operate/cmd_retire.c', 'operate/cmd_rotate.c', 'operate/cmd_status.c',
  'operate/cmd_tickets.c', 'operate/issuer.c', 'operate/issuer_remote.c', 'operate/recover.c',
  'operate/restore_survey.c', 'operate/revoke.c', 'operate/status_driver.c', 'operate/status_print.c')
coalition_src += files('node/node_keys.c')
coalition_src += files('cli/replaced.c', 'past/scripts.c', 'past/start_lines.c')
coalition_src += files('cli/host_names.c', 'files/handshake_hosts.c', 'files/handshake_openapi.c', 'node/present_view.c',
  'files/handshake_stubs.c', 'operate/status_ordering.c', 'operate/status_proposals.c')
coalition_src += files('node/host_code.c')
coalition_src += files('operate/rotate_code.c', 'operate/draft_acl.c', 'operate/draft_folder.c', 'operate/draft_module.c',
  'operate/rotate_draft.c')
coalition_src += files('upgrade/cmd_upgrade.c', 'upgrade/upgrade_describe.c',
  'upgrade/upgrade_finish.c', 'upgrade/upgrade_missed.c',
  'upgrade/upgrade_rollback.c',
  'upgrade/upgrade_target.c', 'upgrade/upgrade_text.c', 'upgrade/upgrade_withdraw.c')
coalition_src += files('upgrade/native_agree.c', 'upgrade/native_copy.c', 'upgrade/native_launch.c', 'upgrade/native_propose.c',
  'operate/status_programs.c')
coalition_src += files('project/copy.c', 'project/node_file.c', 'project/prune.c', 'project/record.c', 'project/switch.c')
coalition_src += files('code/code_running.c', 'operate/cmd_failures.c', 'up/notices.c', 'up/rule_output.c')
coalition_src += files('operate/cmd_conflicts.c', 'operate/status_conflict.c', 'operate/status_results.c', 'operate/status_upgrade.c')
coalition_src += files('operate/status_health.c', 'doctor/issuer.c')
coalition_src += files('up/attest.c', 'up/cmd_up.c', 'up/supervise.c', 'up/up_advice.c',
  'up/up_dir.c', 'up/up_lattices.c', 'up/up_lay_out.c', 'up/up_members.c', 'up/up_nodes.c',
  'up/up_operators.c', 'up/up_parts.c', 'up/up_seats.c', 'up/up_tickets.c')
coalition_src += files('cli/arguments.c', 'cli/catalog.c', 'cli/cmd_help.c', 'cli/commands.c', 'cli/help.c',
  'cli/help_page.c', 'cli/suggest.c')
foreach symbol, texts : {
  # In the order of `coalition --help`.
  'help_files': files('help/agents.txt', 'help/run.txt', 'help/data.txt', 'help/administer.txt', 'help/files.txt',
                      'help/services.txt', 'help/ethereum.txt', 'help/general.txt'),
  'completion_files': files('help/completion.bash', 'help/completion.fish', 'help/completion.zsh'),
}
  coalition_generated += custom_target(output: symbol + '.c', input: texts,
    command: [python, embed, '@OUTPUT@', symbol, meson.current_source_dir() / 'help', '@INPUT@'])
endforeach
# What `up --web` serves: the explorer, the style of the operators' page, and the npm package's scripts.
coalition_src += files('up/web.c', 'up/web_site.c')
web_files = []
foreach folder, file_names : {
  'up/page': ['call.js', 'dom.js', 'fields.js', 'history.js', 'index.html', 'main.js', 'problem.js', 'style.css', 'surface.js', 'table.js'],
  '../../src/node/monitor/page': ['icon.svg', 'style.css'],
  '../../npm': ['account-links.js', 'accounts.js', 'recovery-key.js',
                'client.js', 'error.js', 'history.js', 'index.js', 'instance.js', 'key.js', 'live.js', 'live-parts.js', 'load.js',
                'sockets.js', 'storage.js', 'transaction.js', 'values.js', 'wasi.js', 'watch.js'],
}
  foreach name : file_names
    web_files += files(folder / name)
  endforeach
endforeach
coalition_generated += custom_target(output: 'web_files.c', input: web_files,
  command: [python, embed, '@OUTPUT@', 'web_files', meson.project_source_root(), '@INPUT@'])
# What `coalition new organism` writes.
starter_templates = []
foreach name : ['README.md', 'commands.c', 'driver.c', 'example.toml', 'machine.c', 'meson.build',
                'name.h', 'service.c', 'test/live.py', 'test/rules.c']
  starter_templates += files('files/starter' / name + '.in')
endforeach
coalition_generated += custom_target(output: 'starter_files.c', input: starter_templates,
  command: [python, embed, '@OUTPUT@', 'starter_files', meson.current_source_dir() / 'files/starter', '@INPUT@'])
project_templates = []
foreach folder : ['common', 'c', 'python', 'rust']
  if import('fs').exists('files/projects' / folder / 'meson.build')
    subdir('files/projects' / folder)
  endif
endforeach
coalition_generated += custom_target(output: 'project_files.c', input: project_templates,
  command: [python, embed, '@OUTPUT@', 'project_files', meson.current_source_dir() / 'files/projects', '@INPUT@'])

if get_option('units')
  names = []
  foreach file : coalition_src
    names += fs.parent(file) / fs.name(file)
  endforeach
  coalition_src = []
  foreach name : run_command(units_tool, meson.current_build_dir(), meson.current_source_dir(), ' '.join(names), check: true).stdout().split()
    coalition_src += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
  endforeach
endif
program_lib = static_library('program', coalition_src, coalition_generated, include_directories: [inc, units_inc],
                             dependencies: [host_dep, mosaik_dep, jansson_dep], override_options: lesser_efforts.get('least', []))
program_dep = declare_dependency(link_with: program_lib, dependencies: host_dep)
# The tests start it thousands of times, and loading the C++ library takes a fifth of each start.
quick_start = share_with_tests and get_option('b_sanitize') == 'none' ? cc.get_supported_link_arguments('-static-libstdc++') : []
coalition_exe = executable('coalition', 'main.c', objects: static_objects, dependencies: program_dep, link_args: quick_start,
                           install: true)
program_objects = [program_lib.extract_all_objects(recursive: false), host_lib.extract_all_objects(recursive: false)]
coalition_objects = [coalition_exe.extract_objects('main.c'), program_objects] # for the variants that tests link

# The same code for authors of organisms in C (coalition/main.h).
objcopy = find_program('objcopy', 'llvm-objcopy', required: false)
program_archives = []
if objcopy.found() and not meson.is_cross_build()
  program_archives += custom_target(output: 'libcoalition_program.a', input: program_objects,
    command: [python, files('../../tools/prefix-archive'), objcopy, '@OUTPUT@', 'coa_program_', '@INPUT@'],
    install: true, install_dir: get_option('libdir'), install_tag: 'devel')
else # the internal symbols keep their short names
  program_archives += static_library('coalition_program', objects: program_objects, install: true)
endif
