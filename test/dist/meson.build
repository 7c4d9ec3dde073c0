# These test the files in dist/, which `make interop` builds first.
foreach name : ['arm64', 'files', 'install', 'rebuild']
  test('dist_' + name, python, args: [name == 'arm64' ? apart : [], files('interop_' + name + '.py'), coalition_exe],
       env: harness_env, protocol: 'tap', suite: ['program', 'interop'], timeout: 3600)
endforeach

test('test_release', python, args: [files('test_release.py'), coalition_exe], env: harness_env, protocol: 'tap',
     suite: 'static', timeout: 300)
