# Vectors that are not in the tree; a test that needs them says skipped without.
vectors = meson.project_source_root() / '..' / 'shared' / 'vectors'
# A unit test is one file test_<noun>.c with cmocka; name it here.
raft_world = files('raft_world.c', 'raft_checks.c', 'raft_disk.c')
unit_tests = {
  'attest': ['forge.c', 'vectors.c'],
  'collateral': ['forge.c', 'vectors.c'],
  'collateral_text': ['forge.c', 'vectors.c'],
  'x509': [],
  'measure': ['vectors.c'],
  'atlas': [],
  'certificate': [],
  'tolerance': [],
  'judge': [],
  'client': ['reader_bed.c', 'reader_bed_client.c'],
  'clock': [],
  'language': [],
  'collections': [],
  'store': ['store_bed.c'],
  'encryption': [],
  'store_crash': ['store_bed.c'],
  'store_damage': ['store_bed.c'],
  'store_presence': [],
  'store_purge': ['store_bed.c'],
  'store_snapshots': ['store_bed.c'],
  'simplex': ['simplex_world.c'],
  'simplex_progress': ['simplex_world.c'],
  'simplex_twins': ['simplex_world.c'],
  'skips': [],
  'series': ['state_bed.c'],
  'state': ['state_bed.c'],
  'state_sessions': ['state_bed.c'],
  'description': [],
  'later_surfaces': [],
  'writes': [],
  'access': [],
  'surface': [],
  'outline': [],
  'sync': [],
  'transactions': ['log_bed.c'],
  'transactions_model': ['log_bed.c'],
  'trie': [],
  'ordered': [],
  'ordered_proofs': [],
  'sort_keys': [],
  'tcb': ['forge.c', 'vectors.c'],
  'tsm': [],
  'base': [],
  'cause': [],
  'peer_status': [],
  'file_causes': [],
  'config': [],
  'consensus': raft_world,
  'consensus_chaos': raft_world,
  'consensus_faults': raft_world,
  'consensus_thrifty': raft_world,
  'crypto': [],
  'crypto_open': ['vectors.c'],
  'datum': [],
  'discovery': ['discovery_bed.c'],
  'discovery_catalog': ['discovery_bed.c'],
  'freeing': [],
  'form': files('../fuzz/datum.c', '../fuzz/random.c'),
  'growth': files('../fuzz/datum.c', '../fuzz/growth.c', '../fuzz/random.c'),
  'follow': ['reader_bed.c', 'reader_bed_client.c'],
  'follow_copies': ['reader_bed.c', 'reader_bed_client.c'],
  'follow_held': ['reader_bed.c', 'reader_bed_client.c'],
  'follow_erased': ['reader_bed.c', 'reader_bed_client.c'],
  'follow_forged': ['reader_bed.c', 'reader_bed_client.c'],
  'emulator': [],
  'gate': ['gate_bed.c'],
  'gate_claims': ['gate_bed.c'],
  'gate_jwt': ['gate_bed.c'],
  'gate_tickets': ['gate_bed.c'],
  'gate_quotes': [],
  'env': [],
  'env_files': [],
  'env_input': [],
  'env_sockets': [],
  'evidence': [],
  'heap': [],
  'host': [],
  'id': [],
  'identity': [],
  'image': [],
  'jws': ['vectors.c'],
  'jwt': ['vectors.c'],
  'key': [],
  'lan': ['discovery_bed.c'],
  'linear': ['vectors.c'],
  'credit': ['net_bed.c'],
  'pace': [],
  'streams_distance': ['stream_bed.c'],
  'conversations': ['net_bed.c'],
  'link': ['net_bed.c'],
  'link_chaos': ['net_bed.c'],
  'proxy': [],
  'relay': ['net_bed.c'],
  'siblings': ['net_bed.c'],
  'quiet': raft_world,
  'contacts': [],
  'peers': ['stream_bed.c'],
  'node': ['node_bed.c'],
  'node_feeds': ['node_bed.c'],
  'node_handover': ['node_bed.c'],
  'node_refusals': ['node_bed.c'],
  'node_tickets': ['node_bed.c'],
  'proof': ['proof_bed.c'],
  'ancestry': [],
  'page_proof': ['proof_bed.c'],
  'quote': ['vectors.c'],
  'records': [],
  'ring': [],
  'rumours': ['discovery_bed.c'],
  'streams': ['stream_bed.c'],
  'streams_admission': ['stream_bed.c'],
  'streams_quotes': ['stream_bed.c'],
  'streams_chaos': ['stream_bed.c'],
  'streams_live': [],
  'streams_rogue': ['stream_bed.c'],
  'unmoved': [],
  'strangers': ['net_bed.c', 'net_rogue.c', 'strangers_bed.c'],
  'strangers_crowds': ['net_bed.c', 'net_rogue.c', 'strangers_bed.c'],
  'strangers_handshake': ['net_bed.c', 'net_rogue.c', 'strangers_bed.c'],
  'world': [],
}
# The store's tests sweep power cuts and damage; `world` tests the simulator, not the product.
unit_stages = {'store': ['heavy'], 'store_crash': ['heavy'], 'store_damage': ['heavy'],
               'store_snapshots': ['heavy'], 'world': ['nightly']}
long_units = ['store_crash', 'store_damage', 'strangers_crowds', 'strangers_handshake']
# These meet deadlines of the product on real sockets: a stall must not count.
idle_units = ['conversations', 'link', 'node', 'node_refusals', 'node_tickets', 'strangers',
              'strangers_crowds', 'strangers_handshake', 'tsm']
idle_clock_dep = declare_dependency(sources: 'idle_clock.c',
                                    link_args: '-Wl,--wrap=clock_gettime,--wrap=uv_hrtime,--wrap=uv_run')
# Each fixture is compiled once. A test takes its objects and not the archive, since fixtures share names.
unit_beds = []
foreach name, extra : unit_tests
  unit_beds += extra
endforeach
unit_beds = static_library('unit_beds', unit_beds, dependencies: [headers_dep, cmocka_dep], include_directories: '../sim',
                           build_by_default: false)
# These replace functions of the system, so they link the archives.
static_units = idle_units + 'sync'
unit_exes = {}
foreach name, extra : unit_tests
  exe = executable('test_' + name, 'test_' + name + '.c', objects: extra == [] ? [] : unit_beds.extract_objects(extra),
                   dependencies: [name in static_units ? organisms_dep : product_dep, sim_dep, cmocka_dep,
                                  name in idle_units ? idle_clock_dep : []])
  unit_exes += {name: exe}
  test(name, exe,
    protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MK_VECTORS=' + vectors], timeout: 300,
    suite: ['unit'] + unit_stages.get(name, []), priority: name in long_units ? 1 : 0)
endforeach
foreach name : ['store', 'store_crash', 'store_damage', 'store_purge', 'store_snapshots']
  test(name + '_encrypted', unit_exes[name], protocol: 'tap', timeout: 300, suite: ['unit', 'heavy'],
       env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MK_STORE_ENCRYPTED=1'])
endforeach
# The faults of the Raft library, uncured: random seeds must find them.
test('consensus_hunt', unit_exes['consensus_chaos'], args: ['--hunt', '20000'], protocol: 'tap',
     suite: ['sim', 'nightly'], timeout: 600)
test('simplex_twins_all', unit_exes['simplex_twins'], args: ['--all'], protocol: 'tap',
     env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: ['sim', 'nightly'], timeout: 1800)
