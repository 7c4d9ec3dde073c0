# A year of each service, and each service at its caps (docs/development/testing.md).
year_lib = static_library('year',
  'cases.c', 'run.c', 'workloads.c', 'blocks.c', 'board.c', 'broker.c', 'chronicle.c', 'collections.c',
  'compute.c', 'fabric.c', 'feeds.c', 'frame.c', 'lattices.c', 'market.c', 'modules.c', 'outlets.c', 'sealed.c',
  'searcher.c', 'signer.c', 'slots.c', 'voices.c', 'workspace.c',
  '../../lib/span/test/bed.c', '../unit/forge.c',
  include_directories: organisms_test_inc, dependencies: organisms_test_deps)
year_link_args = []
foreach name : ['coa_table_at', 'coa_table_newer', 'memcmp', 'mk_alloc', 'mk_arena_take', 'mk_group_open',
                'mk_hash', 'mk_map_next', 'mk_sign', 'mk_state_apply', 'mk_state_skip', 'mk_store_open',
                'mk_verify']
  year_link_args += '-Wl,--wrap=' + name
endforeach
# They move gigabytes, and meson has malloc() overwrite every block twice.
year_env = ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MALLOC_PERTURB_=0']
foreach name : ['year', 'caps']
  exe = executable('test_' + name, 'test_' + name + '.c', 'meter.c', link_with: year_lib, link_args: year_link_args,
                   include_directories: organisms_test_inc, dependencies: organisms_test_deps)
  test('services_' + name, exe, protocol: 'tap', env: year_env, suite: 'sim', timeout: 900)
  # Two halves, so that two cores share them.
  foreach half : ['odd', 'even']
    test(name + '_' + half, exe, args: half, protocol: 'tap', env: year_env + 'YEAR_LONG=1', suite: 'long',
         timeout: 1800, verbose: true)
  endforeach
endforeach
