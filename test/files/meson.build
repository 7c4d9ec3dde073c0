# Files through the program: the corpus of bad ones, and good ones against tools/derive.py.
rich_h = custom_target('rich.h', input: 'good/rich.toml', output: 'rich.h', capture: true,
                       command: [coalition_exe, 'freeze', '--c', '@INPUT@'],
                       depend_files: 'good/feed.toml')
print_header = executable('print_header', 'print_header.c', rich_h, include_directories: inc,
                          dependencies: mosaik_dep)
test('files', python, args: [files('test_files.py'), coalition_exe, print_header], env: harness_env,
     protocol: 'tap', suite: 'files', timeout: 300)
