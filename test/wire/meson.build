# Tools for tests with real processes: a wire between namespaces, a disk that fails.
wire = executable('wire', 'wire.c', 'wire_pair.c', 'lines.c',
  install: true, install_dir: get_option('libexecdir') / 'coalition')  # for demos/distance.py
fault_disk = executable('fault_disk', 'fault_disk.c', 'disk_tree.c', 'lines.c')
clock_shift = shared_library('clock_shift', 'clock_shift.c', override_options: ['b_sanitize=none'])
slow_sync = shared_library('slow_sync', 'slow_sync.c', override_options: ['b_sanitize=none'])
test('wire', python, args: [files('test_wire.py'), wire], env: harness_env, protocol: 'tap', suite: 'live',
     timeout: 300)
test('wire_pace', python, args: [files('test_pace.py'), wire, clock_shift], env: harness_env, protocol: 'tap',
     suite: 'live', timeout: 300)
