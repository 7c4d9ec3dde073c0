# makecontext() is not in musl, and the sanitizers would have to be told of each change of stack.
if not cc.has_header_symbol('stdlib.h', '__GLIBC__') or get_option('b_sanitize') != 'none'
  subdir_done()
endif
pairs = executable('pairs', 'checks.c', 'faults.c', 'files.c', 'hosts.c', 'main.c', 'notes.c', 'plan.c', 'proposals.c', 'rotations.c',
  'programs.c', 'recoveries.c',
  'toml_cache.c', '../liars/signatures.c', '../plain_links.c', '../sim_host.c', '../threads.c', root / 'lib/wasm/test/wasm_bed.c',
  c_args: '-DWASM_BED_ROOT="@0@"'.format(root), include_directories: [inc, include_directories('../../unit')],
  dependencies: [host_dep, sim_dep, cmocka_dep],
  link_args: blocking_calls + cheap_signatures + plain_links + ['-Wl,--wrap=coa_toml_parse_scanned', '-Wl,--wrap=mk_group_recover_by'])
test('pairs', pairs, protocol: 'tap', env: ['SIM_FROM=1', 'SIM_SEEDS=6'], suite: 'sim', timeout: 900)
# Each of these has shown a bug.
test('pairs_regressions', pairs, args: ['9', '16', '26', '27', '43', '50', '88', '191', '265', '354', '388'], protocol: 'tap',
     suite: 'sim', timeout: 900)
# Their second change is a recovery.
test('pairs_recoveries', pairs, args: ['400', '404', '408', '412', '416', '420', '424', '548'], protocol: 'tap', suite: 'sim', timeout: 900)
test('pairs_programs', pairs, args: ['7', '14', '21', '28', '35', '42', '49', '56'], protocol: 'tap', suite: 'sim', timeout: 900)
foreach first : range(1, 1000, 100)
  test(f'pairs_from_@first@', pairs, protocol: 'tap', env: [f'SIM_FROM=@first@', 'SIM_SEEDS=@0@'.format(first + 99)],
       suite: ['sim', 'long'], timeout: 3600)
endforeach
