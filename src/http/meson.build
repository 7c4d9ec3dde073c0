mosaik_src += files('client.c', 'guard.c', 'message.c', 'server.c', 'tls_client.c', 'url.c',
                    'websocket.c', 'ws_sock.c', 'ws_stream.c')

# llhttp is a library on Debian 13. Debian 12 has its sources in node-llhttp, which is either
# installed or was unpacked by tools/setup.
llhttp_dep = cc.find_library('llhttp', has_headers: 'llhttp.h', required: false)
llhttp_libs = ['-lllhttp']
if not llhttp_dep.found()
  llhttp_libs = []
  llhttp_share = ''
  foreach share : ['/usr/local/src/node-llhttp', '/usr/share']
    if import('fs').is_file(share / 'llhttp/llhttp.c')
      llhttp_share = share
    endif
  endforeach
  if llhttp_share == ''
    error('llhttp was not found (libllhttp-dev, or the sources of node-llhttp): run `make setup`')
  endif
  llhttp_src = [llhttp_share / 'llhttp/api.c', llhttp_share / 'llhttp/http.c',
                llhttp_share / 'llhttp/llhttp.c']
  llhttp_inc = include_directories(llhttp_share / 'include/llhttp', is_system: true)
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
  link_with: static_library('http_parser', 'parser.c', include_directories: inc,
    dependencies: llhttp_dep.partial_dependency(compile_args: true, includes: true)),
  dependencies: llhttp_dep.partial_dependency(links: true, link_args: true))
