# Its names are short, so it is installed only inside libcoalition_program, which prefixes them.
host_src = files('access_kind.c', 'additions.c', 'components.c', 'emit.c', 'generations.c', 'host_change.c', 'io.c', 'later_hosts.c',
  'finish_kind.c', 'node_journal.c', 'node_outline.c', 'node_relays.c', 'node_proposals.c', 'node_tickets.c', 'present.c', 'proposal_kinds.c', 'quorum_kind.c',
  'releases.c', 'releases_start.c', 'rotation_kind.c', 'running.c')
host_src += files('recovery_kind.c')
host_src += files('deleting.c', 'exposure.c', 'handshakes.c', 'service_hooks.c', 'successors.c')
host_src += files('code/code_allowed.c', 'code/code_fetch.c', 'code/code_files.c', 'code/code_service.c',
  'code/hosted_code.c', 'code/node_code.c', 'code/withdrawn.c')
host_src += files('upgrade/upgrade_chain.c', 'upgrade/upgrade_files.c', 'upgrade/upgrade_history.c',
  'upgrade/upgrade_kind.c', 'upgrade/upgrade_member.c', 'upgrade/upgrade_offers.c', 'upgrade/upgrade_suspend.c')
host_src += files('program/program_files.c', 'program/program_kind.c', 'program/program_turn.c')
if get_option('units')
  names = []
  foreach file : host_src
    names += fs.parent(file) / fs.name(file)
  endforeach
  host_src = []
  foreach name : run_command(units_tool, meson.current_build_dir(), meson.current_source_dir(), ' '.join(names), check: true).stdout().split()
    host_src += name.startswith('units_') ? configure_file(output: name, kwargs: unit_written) : files(name)
  endforeach
endif
host_lib = static_library('host', host_src, include_directories: units_inc, dependencies: [organisms_dep, jansson_dep],
                          override_options: lesser_efforts.get('least', []))
host_dep = declare_dependency(link_with: host_lib, dependencies: organisms_dep)
