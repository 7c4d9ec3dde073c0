mosaik_src += files('client.c', 'guard.c', 'message.c', 'server.c', 'tls_client.c', 'url.c',
                    'websocket.c', 'ws_sock.c', 'ws_stream.c')

if not llhttp_dep.found()
  llhttp_src = files(llhttp_dirs[0] / 'api.c', llhttp_dirs[0] / 'http.c', llhttp_dirs[0] / 'llhttp.c')
  llhttp_inc = include_directories(llhttp_dirs[1], is_system: true)
  # Its functions get our prefix, so that a program may link a copy of its own.
  llhttp_names = configuration_data({'LLHTTP_STRICT_MODE': 1})
  foreach name : run_command('grep', '-ohE', 'llhttp_[a-z0-9_]+[(]', llhttp_src,
                             check: true).stdout().replace('(', '').split()
    llhttp_names.set(name, 'mk_' + name)
  endforeach
  configure_file(output: 'llhttp_names.h', configuration: llhttp_names)
  llhttp_args = ['-include', meson.current_build_dir() / 'llhttp_names.h']
  llhttp_dep = declare_dependency(compile_args: llhttp_args, include_directories: llhttp_inc,
    link_with: static_library('llhttp', llhttp_src, c_args: ['-w'] + llhttp_args,
                              include_directories: llhttp_inc,
                              override_options: ['werror=false', 'warning_level=0']))
endif

# One file sees llhttp's header; the rest of the library only links with it.
http_parser_dep = declare_dependency(
  link_with: static_library('http_parser', 'parser.c', include_directories: inc, c_args: visible,
    dependencies: llhttp_dep.partial_dependency(compile_args: true, includes: true)),
  dependencies: llhttp_dep.partial_dependency(links: true, link_args: true))
