coalition_src += files('c.c', 'cmd_build.c', 'compare.c', 'folders.c', 'project.c', 'run.c', 'seal.c', 'summary.c',
                       'zig.c')
coalition_generated += custom_target(output: 'build_zig_pins.c', input: files('../../../tools/packages/toolchain.txt'),
  command: [python, embed, '@OUTPUT@', 'build_zig_pins', meson.project_source_root(), '@INPUT@'])
coalition_generated += custom_target(output: 'build_c_files.c', input: guest_c_files,
  command: [python, embed, '@OUTPUT@', 'build_c_files', meson.project_source_root(), '@INPUT@'])
coalition_src += files('rust.c')
coalition_generated += custom_target(output: 'build_rust_files.c', input: files('rustc.sh'),
  command: [python, embed, '@OUTPUT@', 'build_rust_files', meson.current_source_dir(), '@INPUT@'])

coalition_src += files('python.c', 'python_interpreter.c')
foreach symbol, sources : {'build_python_files': guest_python_files, 'build_python_recipe': guest_python_recipe}
  coalition_generated += custom_target(output: symbol + '.c', input: sources,
    command: [python, embed, '@OUTPUT@', symbol, meson.project_source_root(), '@INPUT@'])
endforeach
