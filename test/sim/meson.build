sim_src = files('blocking.c', 'checks.c', 'citer.c', 'clients.c', 'cluster.c', 'cluster_remove.c', 'hunt.c', 'planted.c', 'probe.c', 'shelf.c', 'toy.c', 'sim_cast.c', 'sim_dial.c', 'sim_disk.c', 'preempt.c', 'sim_env.c', 'sim_inode.c', 'sim_input.c', 'sim_names.c', 'sim_net.c', 'sim_program.c', 'sim_window.c', 'world.c', 'world_disk.c', 'world_paths.c')
sim_lib = static_library('sim', sim_src, include_directories: [inc, include_directories('.')],
                         dependencies: headers_dep)
seeded_openssl = static_library('seeded_openssl', 'seeded_openssl.c', dependencies: headers_dep)
sim_dep = declare_dependency(link_with: sim_lib, link_whole: seeded_openssl,
                             include_directories: include_directories('.'))
# With this, the library's blocking calls run the simulator (blocking.h).
blocking_calls = ['-Wl,--wrap=mk_loop_run_until']
# What a program needs that links liars/signatures.c.
cheap_signatures = ['-Wl,--wrap=mk_s2n',
                    '-Wl,--wrap=crypto_sign_detached,--wrap=crypto_sign_verify_detached,--wrap=mk_roster_change_message']
# The same for plain_links.c.
plain_links = ['-Wl,--wrap=mk_tls_open,--wrap=mk_tls_close,--wrap=mk_chan_tls,--wrap=mk_chan_tls_name']
scenario_extra = {'comeback': ['many_maps.c'], 'retention': ['many_maps.c'],
                  'drivers': ['quotes_bed.c'], 'quotes': ['quotes_bed.c'], 'quote_readers': ['quotes_bed.c'],
                  'many': ['many_bed.c'], 'marks': ['many_bed.c'], 'removal': ['removal_bed.c'],
                  'ended': ['epochs_bed.c'], 'files': ['files_bed.c'], 'file_holders': ['files_bed.c'],
                  'enrolment': ['issuer_bed.c', 'outsider.c'], 'admission': ['issuer_bed.c', 'outsider.c'],
                  'queries': ['issuer_bed.c', 'outsider.c'], 'busy': ['issuer_bed.c', 'outsider.c'],
                  'unlisted': ['issuer_bed.c', 'outsider.c'], 'member_tickets': ['issuer_bed.c']}
# These move gigabytes, and meson has malloc() overwrite every block twice.
scenario_env = {'many': ['MALLOC_PERTURB_=0'], 'slow': ['MALLOC_PERTURB_=0']}
readers_lib = static_library('sim_readers', 'readers.c', dependencies: [headers_dep, cmocka_dep])
scenarios = {}
foreach name : ['admission', 'bulk', 'busy', 'byzantine', 'certified', 'clients', 'clocks', 'code_transfer', 'collections', 'comeback', 'conditions', 'damage', 'disks', 'distance', 'drivers',
                'ended', 'enrolment', 'erasure', 'file_holders', 'files', 'floor', 'group', 'leases', 'liars', 'lineage', 'many', 'marks', 'member_tickets', 'members', 'notes', 'orders', 'private', 'queries', 'quote_cheats', 'quote_readers', 'quotes',
                'raise', 'reach', 'readers', 'replicas', 'recovery', 'removal', 'replay', 'reserved', 'retention', 'retirement', 'revocation', 'headroom', 'install', 'rosters', 'seals', 'shapes', 'slow',
                'snapshots', 'transactions', 'trips', 'unlisted', 'versions', 'writes']
  scenarios += {'scenario_' + name:
    executable('scenario_' + name, 'scenario_' + name + '.c', scenario_extra.get(name, []),
               include_directories: inc, link_with: readers_lib,
               dependencies: [product_dep, sim_dep, cmocka_dep])}
  test('scenario_' + name, scenarios['scenario_' + name],
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'] + scenario_env.get(name, []),
    suite: 'sim', timeout: 900)
endforeach
test('scenario_retention_200', scenarios['scenario_retention'], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'RETENTION_SEEDS=200'],
     suite: ['sim', 'nightly'], timeout: 3600)
foreach name : ['scenario_proposals', 'scenario_proposals_consent']
  test(name,
    executable(name, name + '.c', 'proposals_bed.c',
               include_directories: inc,
               dependencies: [host_dep, mosaik_dep, sim_dep, cmocka_dep],
               link_args: blocking_calls),
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
endforeach
test('scenario_journal_owner',
  executable('scenario_journal_owner', 'scenario_journal_owner.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: blocking_calls),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
foreach name : ['scenario_following', 'scenario_held', 'scenario_receipts', 'scenario_vouching']
  test(name,
    executable(name, name + '.c', 'vouching_bed.c', 'liars/signatures.c', include_directories: inc,
               dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: blocking_calls + cheap_signatures),
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
endforeach
foreach name : ['scenario_journal', 'scenario_journal_liars', 'scenario_journal_memory']
  scenarios += {name:
    executable(name, name + '.c', 'journal_bed.c', 'journal_liar.c', 'journal_forgeries.c', 'liars/signatures.c',
               include_directories: inc, dependencies: [mosaik_dep, sim_dep, cmocka_dep],
               link_args: blocking_calls + cheap_signatures + (name.endswith('memory') ? ['-Wl,--wrap=realloc'] : []))}
  test(name, scenarios[name], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
endforeach
test('scenario_journal_300', scenarios['scenario_journal'], args: ['*every_journal*'], protocol: 'tap',
     env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'JOURNAL_SEEDS=300'], suite: ['sim', 'nightly'], timeout: 3600)
counted_calls = []
foreach name : ['mk_alloc', 'mk_realloc', 'mk_memdup', 'mk_strdup', 'mk_sign', 'mk_verified_find', 'mk_verified_add',
                'mk_conv_open', 'mk_conv_open_datum', 'mk_conv_send', 'mk_conv_sendv', 'mk_conv_send_datum',
                'sim_dir_sync', 'sim_file_sync', 'sim_file_write', 'sim_write_sync', 'sim_net_flush', 'sim_sock_write']
  counted_calls += '-Wl,--wrap=' + name
endforeach
# Without TLS, the counts do not depend on the version of OpenSSL.
test('scenario_counts',
  executable('scenario_counts', 'scenario_counts.c', 'counted_load.c', 'counters.c', 'plain_links.c', '../../bench/kv.c',
             include_directories: inc, dependencies: [mosaik_dep, sim_dep], link_args: blocking_calls + plain_links + counted_calls),
  args: files('counts.txt'), protocol: 'tap', suite: 'sim', timeout: 900)
test('scenario_role',
  executable('scenario_role', 'scenario_role.c', 'liars/signatures.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_addresses',
  executable('scenario_addresses', 'scenario_addresses.c', 'liars/signatures.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_shared_key',
  executable('scenario_shared_key', 'scenario_shared_key.c', 'liars/signatures.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
carry_lib = static_library('sim_carry', 'carry_bed.c', 'carry_steps.c', include_directories: inc,
                           dependencies: [headers_dep, cmocka_dep])
foreach name : ['scenario_carry', 'scenario_carry_liars', 'scenario_carry_readers', 'scenario_freed', 'scenario_simplex_recovery']
  scenarios += {name:
    executable(name, name + '.c', 'liars/signatures.c', include_directories: inc, link_with: carry_lib,
               dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures)}
  test(name, scenarios[name], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
endforeach
test('scenario_simplex',
  executable('scenario_simplex', 'scenario_simplex.c', 'liars/signatures.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures + ['-Wl,--wrap=mk_loop_turn']),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
switch_lib = static_library('sim_switch', 'switch_bed.c', include_directories: inc, dependencies: [headers_dep, cmocka_dep])
foreach name : ['scenario_invariants', 'scenario_switch', 'scenario_switch_groups', 'scenario_switch_liars', 'scenario_switch_restored']
  scenarios += {name:
    executable(name, name + '.c', 'liars/signatures.c', include_directories: inc, link_with: switch_lib,
               dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures)}
  test(name, scenarios[name], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
endforeach
test('scenario_switch_every_step', scenarios['scenario_switch'], args: ['power*'], protocol: 'tap',
     env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'SWITCH_STRIDE=1'], suite: ['sim', 'nightly'], timeout: 1800)
test('scenario_simplex_liars',
  executable('scenario_simplex_liars', 'scenario_simplex_liars.c', 'liars/signatures.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_pace',
  executable('scenario_pace', 'scenario_pace.c', 'liars/signatures.c', include_directories: inc, link_with: readers_lib,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep],
             link_args: cheap_signatures + ['-Wl,--wrap=mk_member_send,--wrap=mk_member_send_late,--wrap=mk_member_send_all']),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
scenarios += {'scenario_leaders':
  executable('scenario_leaders', 'scenario_leaders.c', include_directories: inc, link_with: readers_lib,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: '-Wl,--wrap=mk_pending_take')}
test('scenario_leaders', scenarios['scenario_leaders'], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_refusals',
  executable('scenario_refusals', 'scenario_refusals.c', 'issuer_bed.c', 'outsider.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: '-Wl,--wrap=mk_exec_accept'),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_direct',
  executable('scenario_direct', 'scenario_direct.c', 'issuer_bed.c', 'outsider.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: '-Wl,--wrap=mk_exec_accept,--wrap=mk_conv_sendv'),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_causes',
  executable('scenario_causes', 'scenario_causes.c', 'issuer_bed.c', 'outsider.c', include_directories: inc,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep]),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_writer_time',
  executable('scenario_writer_time', 'scenario_writer_time.c', include_directories: inc, link_with: readers_lib,
             dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: '-Wl,--wrap=mk_conv_sendv,--wrap=mk_write_sign'),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
scenario_results = executable('scenario_results', 'scenario_results.c', 'edited.c', 'liars/signatures.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep, cmocka_dep], link_args: cheap_signatures)
test('scenario_results', scenario_results, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'sim', timeout: 900)
test('scenario_results_2000', scenario_results, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'EDITED_SEEDS=2000'],
     suite: ['sim', 'nightly'], timeout: 3600)
epochs = executable('scenario_epochs', 'scenario_epochs.c', 'epochs_bed.c', 'liars/signatures.c',
  include_directories: inc, dependencies: [mosaik_dep, sim_dep], link_args: cheap_signatures)
test('scenario_epochs', epochs, protocol: 'tap', suite: 'sim', timeout: 900)
# A leader of an ended epoch contradicts a member that has the later log.
test('scenario_epochs_162', epochs, protocol: 'tap', env: ['SIM_RAFT=1', 'EPOCHS_FROM=162', 'EPOCHS_SEEDS=1'], suite: 'sim', timeout: 900)
foreach first : ['1', '501', '1001', '1501']
  test('scenario_epochs_from_' + first, epochs, protocol: 'tap', env: ['EPOCHS_FROM=' + first, 'EPOCHS_SEEDS=500'],
       suite: ['sim', 'nightly'], timeout: 3600)
endforeach
# A forced removal under Raft is another protocol than under Simplex.
test('on_raft_removal', scenarios['scenario_removal'], protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'SIM_RAFT=1'], suite: 'sim', timeout: 900)
# Its crowd.c stands in for src/net. Fewer peers where each step costs ten times as much.
crowd_peers = get_option('b_sanitize') == 'none' ? [] : ['CROWD_PEERS=1000']
test('scenario_crowd',
  executable('scenario_crowd', 'scenario_crowd.c', 'crowd.c', include_directories: inc,
             dependencies: [mosaik_dep, cmocka_dep]),
  protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'] + crowd_peers, suite: ['sim', 'nightly'], timeout: 600)
swarm = executable('swarm', 'swarm.c', 'attested.c', 'faults.c', 'liveness.c', 'watch.c', include_directories: inc, dependencies: [product_dep, sim_dep])
# Two halves, so that two cores share them.
foreach half : ['1', '2']
  test('swarm_' + half, swarm, protocol: 'tap', env: ['SIM_FROM=' + half, 'SIM_STEP=2'],
       suite: 'sim', timeout: 3600)
endforeach
foreach first : range(1, 10000, 500)
  test(f'swarm_from_@first@', swarm, protocol: 'tap', env: [f'SIM_FROM=@first@', 'SIM_SEEDS=@0@'.format(first + 499)],
       suite: ['sim', 'swarm'], timeout: 3600)
endforeach
# Few enough for the sanitizers; 8 has attested members.
test('swarm_sample', swarm, protocol: 'tap', env: ['SIM_FROM=4', 'SIM_SEEDS=10'], suite: 'sim', timeout: 900)
test('liveness_default', swarm, args: ['--liveness'], protocol: 'tap', env: ['SIM_FROM=1', 'SIM_SEEDS=20'], suite: 'sim', timeout: 900)
# Simplex signs so much that its swarms replace Ed25519.
swarm_cheap = executable('swarm_cheap', 'liars/signatures.c', objects: swarm.extract_all_objects(recursive: false),
  include_directories: inc, dependencies: [organisms_dep, sim_dep], link_args: cheap_signatures)
foreach name, args : {'swarm_trust': ['--trust'], 'swarm_switch': ['--switch']}
  test(name, swarm_cheap, args: args, protocol: 'tap', env: ['SIM_FROM=16', 'SIM_SEEDS=18'],
       suite: 'sim', timeout: 900)
endforeach
test('liveness_trust', swarm_cheap, args: ['--liveness', '--trust'], protocol: 'tap', env: ['SIM_FROM=1', 'SIM_SEEDS=20'],
     suite: 'sim', timeout: 900)
foreach first : range(1, 5000, 1000)
  seeds = [f'SIM_FROM=@first@', 'SIM_SEEDS=@0@'.format(first + 999)]
  foreach name, how : {'liveness_default': [swarm, []], 'liveness_trust': [swarm_cheap, ['--trust']]}
    test(f'@name@_from_@first@', how[0], args: ['--liveness'] + how[1], protocol: 'tap', env: seeds,
         suite: ['sim', 'long'], timeout: 3600)
  endforeach
endforeach
test('swarm_usage', find_program('sh'), args: ['-c', '"$0" --help && { "$0" --bogus; test $? = 2; }', swarm], suite: 'sim')
test('swarm_once', swarm, args: ['--once'], protocol: 'tap', suite: 'sim', timeout: 900)
test('swarm_days', find_program('sh'), args: ['-c', 'exec "$0" --seed 1 --days "${SWARM_DAYS:-100}"', swarm],
     suite: ['sim', 'swarm'], timeout: 3600)
test('swarm_planted', swarm, args: ['--hunt'], protocol: 'tap', suite: ['sim', 'nightly'], timeout: 900)
subdir('generated')
subdir('liars')
subdir('pairs')
subdir('skips')
