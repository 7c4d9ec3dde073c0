# HTTP, processes and the real loop: in both worlds, and against programs that are not ours.
io_bed = static_library('http_bed', 'http_bed.c', dependencies: headers_dep)
io_link_args = {'loop': '-Wl,--wrap=pthread_create,--wrap=readdir64,--wrap=fstatfs64,--wrap=getaddrinfo,--wrap=uv_run'}
io_link_args += {'ahead': '-Wl,--wrap=pthread_create,--wrap=mk_os_processors'}
foreach name : ['ahead', 'fiber', 'guard', 'http_client', 'http_server', 'https', 'loop', 'process']
  test(name, executable('test_' + name, 'test_' + name + '.c', link_with: io_bed,
                        link_args: io_link_args.get(name, []),
                        include_directories: include_directories('../unit'),
                        dependencies: [name in io_link_args ? mosaik_dep : product_dep, sim_dep, cmocka_dep]),
       protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'unit', timeout: 300)
endforeach
test('threads', executable('test_threads', 'test_threads.c', '../unit/node_bed.c',
                           include_directories: include_directories('../unit', '../sim'), dependencies: [mosaik_dep, cmocka_dep]),
     protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP'], suite: 'unit', timeout: 300)
test_os = executable('test_os', 'test_os.c', dependencies: [mosaik_dep, cmocka_dep])
foreach name, forced : {'os': '0', 'os_portable': '1'}
  test(name, test_os, protocol: 'tap', env: ['CMOCKA_MESSAGE_OUTPUT=TAP', 'COALITION_PORTABLE=' + forced], suite: 'unit',
       timeout: 300)
endforeach
http_peer = executable('http_peer', 'http_peer.c', link_with: io_bed, dependencies: mosaik_dep)
foreach name : ['interop', 'sources']
  test('io_' + name, python, args: [apart, files('test_' + name + '.py'), coalition_exe, http_peer],
       protocol: 'tap', suite: 'program', timeout: 300)
endforeach
