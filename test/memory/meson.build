# Nodes under a real memory limit, which leaves no room for a sanitizer.
if sanitizer == 'none' and host_machine.system() == 'linux'
  memory_env = rust_env + ['MOSAIK_LIBRARY=' + mosaik_ffi.full_path(), 'PYTHONPATH=' + root / 'python', 'MALLOC_PERTURB_=0']
  fragments_exe = executable('test_fragments', 'test_fragments.c', dependencies: [product_dep, cmocka_dep])
  fragments_cases = ['rule_is_stopped', 'larger_values_are_refused', 'small_gaps_are_reused', 'buffers_leave_no_gaps']
  if not get_option('b_coverage') # these fill nearly all of their limit, which leaves no room for gcov's counters
    fragments_cases += ['large_gap_is_counted', 'one_block_cannot_count_on_gaps']
  endif
  foreach name : fragments_cases
    # Not in the suite `unit`, which also runs with valgrind's allocator.
    test('fragments_' + name, fragments_exe, args: name, protocol: 'tap', suite: 'program', timeout: 300,
         env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'MALLOC_PERTURB_=0', 'COALITION_PORTABLE=0'])
  endforeach
  store_exe = executable('store', 'store.c', dependencies: program_dep)
  foreach name : ['raft', 'simplex', 'raft_group', 'simplex_group']
    test('live_catch_up_' + name, python, args: [apart, files('live_catch_up.py'), coalition_exe, name], env: memory_env,
         depends: mosaik_ffi, protocol: 'tap', suite: name == 'raft' ? 'live' : ['live', 'nightly'], timeout: 900)
  endforeach
  foreach words : ['budget:simplex', 'budget:raft', 'ulimit:simplex', 'ulimit:raft', 'cgroup:simplex']
    test('live_rewrite_' + words.underscorify(), python, args: [apart, files('live_rewrite.py'), coalition_exe, words],
         env: memory_env, depends: mosaik_ffi, protocol: 'tap', timeout: 900,
         suite: words in ['budget:raft', 'ulimit:simplex'] ? 'live' : ['live', 'nightly'])
  endforeach
  foreach words : ['ulimit:raft', 'ulimit:simplex', 'cgroup:simplex']
    test('live_burst_' + words.underscorify(), python, args: [apart, files('live_burst.py'), coalition_exe, words],
         env: memory_env, depends: mosaik_ffi, protocol: 'tap', timeout: 900, suite: words == 'ulimit:raft' ? 'live' : ['live', 'nightly'])
  endforeach
  test('live_backup_room', python, args: [apart, files('live_backup_room.py'), coalition_exe], env: memory_env,
       depends: mosaik_ffi, protocol: 'tap', suite: 'live', timeout: 900)
  foreach language : ['c', 'python', 'rust']
    foreach setting : ['native:ulimit:simplex', 'native:cgroup:raft', 'module:ulimit:raft', 'module:cgroup:simplex']
      words = language + ':' + setting
      test('live_fill_' + words.underscorify(), python, args: [apart, files('live_fill.py'), coalition_exe, store_exe, words],
           env: memory_env, depends: mosaik_ffi, protocol: 'tap', timeout: 1200,
           suite: words == 'c:native:ulimit:simplex' ? 'live' : ['live', 'nightly'])
      test('live_large_run_' + words.underscorify(), python,
           args: [apart, files('live_large_run.py'), coalition_exe, store_exe, words],
           env: memory_env, depends: mosaik_ffi, protocol: 'tap', timeout: 600,
           suite: words == 'c:native:ulimit:simplex' ? 'live' : ['live', 'nightly'])
    endforeach
  endforeach
endif
