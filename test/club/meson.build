# examples/club and docs/how-to/publish.md. The live tests are skipped without nginx, Chromium or the module's compiler.
if sanitizer == 'none'  # their Python loads the library
  club_paths = [harness, root / 'python', root / 'examples/club', root / 'test/docs', root / 'test/page']
  club_env = python_env + ['PYTHONPATH=' + ':'.join(club_paths)]
  test('club_rules', python, args: files('test_rules.py'), env: club_env, depends: mosaik_ffi, protocol: 'tap', suite: 'program')
  foreach name : ['live_club', 'live_club_views']
    test(name, python, args: [apart, files(name + '.py'), coalition_exe, meson.project_build_root() / 'client'],
         env: club_env, depends: mosaik_ffi, protocol: 'tap', suite: 'live', timeout: 1800)
  endforeach
endif
