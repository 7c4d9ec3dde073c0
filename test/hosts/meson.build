# Deployments: the installed program on hosts that are namespaces (hosts_bed.py).
hosts_env = ['PYTHONPATH=' + harness + ':' + root / 'test/docs', 'PYTHONDONTWRITEBYTECODE=1']
foreach name, how : {'hosts': ['test_hosts.py', [], 600], 'kubernetes': ['test_kubernetes.py', [], 600],
                     'operators': ['test_operators.py', [], 900],
                     'kubernetes_cluster': ['interop_kubernetes.py', ['interop'], 1800]}
  test(name, python,
       args: [files(how[0]), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
       depends: installed_targets, env: hosts_env + ['MK_WIRE=' + wire.full_path()],
       protocol: 'tap', suite: ['live'] + how[1], timeout: how[2])
endforeach
test('systemd', python,
     args: [apart, files('interop_systemd.py'), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
     depends: installed_targets, env: hosts_env,
     protocol: 'tap', suite: ['live', 'interop'], timeout: 1800)
test('host_configure', python, args: [files('test_configure.py'), coalition_exe], env: hosts_env,
     protocol: 'tap', suite: 'program', timeout: 300)
if python_loads_library
  test('host_start', python, args: [apart, files('live_start.py'), coalition_exe], depends: mosaik_ffi,
       env: python_env + ['PYTHONPATH=' + root / 'python'], protocol: 'tap', suite: 'live', timeout: 600)
endif
test('host_code', python, args: [apart, files('live_code.py'), coalition_exe], depends: mosaik_ffi,
     env: python_env + hosts_env, protocol: 'tap', suite: 'live', timeout: 900)
