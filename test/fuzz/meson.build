# Fuzz targets: see targets.h. The replay runs in every test run; the fuzzer
# itself needs clang: meson setup -Dfuzz=true with CC=clang (tools/run-tests fuzz).
fuzz_src = files(
  'attest.c',
  'backlog.c',
  'backup.c', '../../programs/coalition/operate/backup_manifest.c',
  'batch.c',
  'chain.c',
  'chronicle.c',
  'curves.c',
  'client_settings.c',
  'cloud.c',
  'command_line.c', '../../programs/coalition/cli/arguments.c',
  'completion.c',
  'conversations.c',
  'login.c',
  'datum.c',
  'door.c',
  'door_front.c',
  'door_page.c',
  'door_rpc.c',
  'door_socket.c',
  'dossier.c',
  'encryption.c',
  'ethereum.c',
  'blocks.c',
  'board.c', '../../organisms/board/test/board_workload.c',
  'builder.c',
  'evm.c',
  'exchange.c',
  'files.c',
  'frame.c',
  'gossip.c',
  'growth.c',
  'guards.c',
  'guest.c',
  'handshake.c',
  'workload.c',
  'hex.c',
  'history.c',
  'http.c', 'http_bed.c',
  'image.c', '../../lib/image/test/samples.c',
  'envelope.c', 'trust_file.c',
  'invitation.c',
  'intent.c',
  'member_rules.c',
  'jws.c', 'jwt.c',
  'key.c',
  'lan.c',
  'link.c',
  'markdown.c',
  'neutral.c',
  'organism_crypto.c',
  'organism_snapshot.c',
  'proof.c', '../unit/proof_bed.c',
  'proxy.c',
  'raft.c',
  'random.c',
  'relay.c',
  'samples.c', 'shapes.c',
  'services.c', '../organisms/script.c', '../organisms/twins.c',
  'signer.c',
  'small_parsers.c',
  'surfaces.c',
  'targets.c',
  'text.c',
  'typed_json.c',
  'sealed_state.c',
  'searcher.c',
  'seat.c',
  'tlog.c',
  'trial_record.c',
  'ws_stream.c',
  'transactions.c', '../unit/log_bed.c',
)

datum_types = custom_target('datum_types', output: 'datum_types.inc',
  command: [python, files('list_types.py'), '@OUTPUT@',
            root / 'include', root / 'src', root / 'lib', root / 'organisms', root / 'clients',
            meson.current_source_dir()],
  build_always_stale: true)
fuzz_deps = [organisms_dep, mosaik_dep, sim_dep, jansson_dep]
if get_option('fuzz') and get_option('b_sanitize').contains('undefined')
  fuzz_deps += declare_dependency(sources: files('null_offset.c'),
                                  link_args: '-Wl,--wrap=__ubsan_handle_pointer_overflow')
endif
fuzz_replay = executable('fuzz_replay', fuzz_src, files('replay.c'), datum_types,
                         include_directories: inc, dependencies: fuzz_deps)
test('fuzz_replay', fuzz_replay, args: [meson.current_source_dir() / 'corpus'],
     protocol: 'tap', suite: 'fuzz', priority: 1, timeout: 300)
if python_loads_library
  test('fuzz_invoice', python, args: files('invoice.py'), depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], suite: 'fuzz', timeout: 300)
endif

if get_option('fuzz')
  executable('fuzz', fuzz_src, files('libfuzzer.c'), datum_types, include_directories: inc,
             dependencies: fuzz_deps, link_args: '-fsanitize=fuzzer')
endif
