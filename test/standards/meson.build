# What standards and other tools expect of us.
foreach name, extra : {'durable': files('../../programs/coalition/cli/durable.c'), 'links': []}
  test('standards_' + name,
    executable('test_' + name, 'test_' + name + '.c', extra, include_directories: '../../programs/coalition',
               dependencies: [mosaik_dep, cmocka_dep]),
    protocol: 'tap', env: 'CMOCKA_MESSAGE_OUTPUT=TAP', suite: 'unit', timeout: 300)
endforeach
foreach name : ['alerts', 'formats']
  test('standards_' + name, python, args: [files('test_' + name + '.py'), coalition_exe], env: harness_env, protocol: 'tap',
       suite: 'program', timeout: 300)
endforeach
