# Accounts (docs/how-to/accounts.md): the mixin's rules, and the npm package's client for them.
if python_loads_library
  accounts_env = python_env + ['PYTHONPATH=' + ':'.join([root / 'python', root / 'test/page', root / 'test/browser'])]
  foreach name, args : {'accounts_rules': [], 'accounts_module': ['module']}
    test(name, python, args: [apart, files('rules.py'), coalition_exe, args], depends: mosaik_ffi,
         env: accounts_env, protocol: 'tap', suite: 'live', timeout: 900)
  endforeach
  test('accounts_strangers', python, args: [apart, files('strangers.py'), coalition_exe], depends: mosaik_ffi,
       env: accounts_env, protocol: 'tap', suite: 'live', timeout: 900)
  foreach name, args : {'node': ['node'], 'node_module': ['node', 'module'], 'chromium': ['chromium'], 'firefox': ['firefox']}
    test('accounts_' + name, python, args: [apart, files('story.py'), coalition_exe, meson.project_build_root() / 'client', args],
         depends: mosaik_ffi, env: accounts_env, protocol: 'tap', suite: 'live', timeout: 1800)
  endforeach
endif
