# Accounts (docs/how-to/accounts.md): the mixin's rules, and the npm package's client for them.
if python_loads_library
  accounts_env = python_env + ['PYTHONPATH=' + ':'.join([root / 'python', root / 'test/page', root / 'test/browser'])]
  foreach name, x : {'accounts_rules': [[], 'live'], 'accounts_module': [['module'], ['live', 'heavy']]}
    test(name, python, args: [apart, files('rules.py'), coalition_exe, x[0]], depends: mosaik_ffi,
         env: accounts_env, protocol: 'tap', suite: x[1], timeout: 900)
  endforeach
  foreach name, x : {'node': [['node'], 'live'], 'node_module': [['node', 'module'], ['live', 'heavy']],
                     'chromium': [['chromium'], ['live', 'heavy']], 'firefox': [['firefox'], ['live', 'heavy']]}
    test('accounts_' + name, python, args: [apart, files('story.py'), coalition_exe, meson.project_build_root() / 'client', x[0]],
         depends: mosaik_ffi, env: accounts_env, protocol: 'tap', suite: x[1], timeout: 1800)
  endforeach
endif
