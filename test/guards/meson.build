# Refusals that honest parties never provoke. `make coverage` lists those that still lack a test.
guards_lib = static_library('guards', 'signers.c', '../unit/proof_bed.c', '../unit/reader_bed.c', '../unit/reader_bed_client.c',
                            include_directories: organisms_test_inc,
                            dependencies: [headers_dep, cmocka_dep, sim_dep.partial_dependency(includes: true)])
guards_objects = {'files': program_lib.extract_objects('image/boot_input.c', 'operate/backup_manifest.c')}
guards_link_args = {'coupons': '-Wl,--wrap=mk_execute_wait'}
foreach name : ['barriers', 'committee', 'coupons', 'files', 'keys', 'lookups', 'members', 'messages', 'proofs', 'quorums',
                'ranges', 'records', 'reports', 'society', 'tickets']
  test('guards_' + name,
       executable('test_' + name, 'test_' + name + '.c',
                  include_directories: [organisms_test_inc, include_directories('../../programs/coalition')],
                  objects: guards_objects.get(name, []), link_args: guards_link_args.get(name, []),
                  link_with: guards_lib, dependencies: [name in guards_link_args ? organisms_dep : product_dep, organisms_beds]),
       protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
endforeach

forger_exe = executable('coalition-forger', 'key_forger.c', 'mail_forger.c', 'claim_forger.c', 'member_forger.c', 'epoch_forger.c',
  link_args: ['-Wl,--wrap=mk_stream_append', '-Wl,--wrap=signer_session_await', '-Wl,--wrap=mk_apply_answer', '-Wl,--wrap=mk_apply_set',
              '-Wl,--wrap=mk_proposal_sign', '-Wl,--wrap=mk_proposal_count'],
  objects: coalition_objects, dependencies: [organisms_dep, mosaik_dep])
if python_loads_library
  test('guards_gateway', python, args: [apart, files('live_gateway.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('guards_claims', python, args: [apart, files('live_claims.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('guards_commands', python, args: [apart, files('live_commands.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('guards_epochs', python, args: [apart, files('live_epochs.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path + ':' + root / 'clients/rotation/test'], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
  test('guards_hosts', python, args: [apart, files('live_society.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path + ':' + root / 'test/page'], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endif
