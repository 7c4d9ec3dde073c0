# Refusals that honest parties never provoke. `make coverage` lists those that still lack a test.
guards_lib = static_library('guards', 'signers.c', '../unit/reader_bed.c',
                            include_directories: organisms_test_inc,
                            dependencies: [mosaik_dep, cmocka_dep, sim_dep.partial_dependency(includes: true)])
foreach name : ['files', 'lookups', 'members', 'messages', 'proofs', 'quorums', 'tickets']
  test('guards_' + name,
       executable('test_' + name, 'test_' + name + '.c', include_directories: organisms_test_inc,
                  link_with: guards_lib, dependencies: organisms_test_deps),
       protocol: 'tap', env: organisms_env, suite: 'unit', timeout: 300)
endforeach

forger_exe = executable('coalition-forger', 'mail_forger.c', link_args: '-Wl,--wrap=mk_stream_append',
  objects: coalition_exe.extract_all_objects(recursive: true), dependencies: [organisms_dep, mosaik_dep])
if python_loads_library
  test('guards_gateway', python, args: [apart, files('live_gateway.py'), forger_exe], depends: mosaik_ffi,
       env: python_env + [organisms_path], protocol: 'tap', suite: ['live', 'services'], timeout: 600)
endif
