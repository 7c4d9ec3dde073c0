# Deployments: the installed program on hosts that are namespaces (hosts_bed.py).
hosts_env = ['PYTHONPATH=' + harness + ':' + root / 'test/docs', 'PYTHONDONTWRITEBYTECODE=1']
foreach name : ['hosts', 'kubernetes']
  test(name, python,
       args: [files('test_' + name + '.py'), coalition_exe, meson.project_build_root(), get_option('b_sanitize')],
       depends: [wire, run_exe, mosaik_lib, organisms_lib, mosaik_ffi], env: hosts_env + ['MK_WIRE=' + wire.full_path()],
       protocol: 'tap', suite: ['live', 'heavy'], timeout: 600)
endforeach
test('host_configure', python, args: [files('test_configure.py'), coalition_exe], env: hosts_env,
     protocol: 'tap', suite: 'program', timeout: 300)
