mosaik_src += files('diff.c', 'diff_advice.c', 'handshake.c', 'handshake_make.c', 'handshake_page.c',
                    'print_header.c')
mosaik_src += files('bind.c', 'check.c', 'config.c', 'duplicates.c', 'feeds.c', 'form_amount.c', 'form_number.c',
  'form_print.c',
                    'form_keys.c', 'form_read.c', 'identity.c', 'json_tree.c', 'modules.c', 'open.c', 'pin.c', 'proof.c',
                    'names.c', 'preimage.c', 'print_c.c', 'read_acl.c', 'read_attest.c', 'read_coalition.c', 'read_lattice.c',
                    'read_module.c', 'read_node.c', 'read_organism.c', 'read_trust.c', 'reader.c', 'referenced.c',
                    'serialise.c', 'service.c', 'stance.c', 'surfaces.c', 'toml.cc', 'toml_json.c', 'toml_scan.c', 'tool.c', 'tree.c')
mosaik_src += files('changes.c', 'edit.c')
mosaik_src += files('amend.c', 'handshake_hosts.c', 'handshake_service.c')
mosaik_src += files('fetch.c', 'members.c', 'published.c')
mosaik_src += files('choices.c', 'contacts.c', 'embedded.c', 'hosts.c', 'unpinned.c')
mosaik_src += files('calls.c', 'call_defaults.c', 'call_values.c', 'code_key.c', 'neutral.c', 'sort_key_json.c')
mosaik_src += files('about.c', 'history.c', 'handshake_usage.c', 'interfaces.c', 'kept.c', 'openapi.c', 'openapi_schema.c')
