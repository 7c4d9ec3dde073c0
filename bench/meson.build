# Built with everything else; run by `make bench` alone.
kv_node = executable('kv_node', 'kv_node.c', 'kv.c', dependencies: [mosaik_dep])
kv_load = executable('kv_load', 'kv_load.c', 'kv.c', dependencies: [mosaik_dep])
executable('reader', 'reader.c', 'kv.c', dependencies: [mosaik_dep])
executable('copy', 'copy.c', dependencies: [ssl_dep])
executable('floor', 'floor.c', dependencies: [ssl_dep, thread_dep])
executable('freeze_bench', 'freeze_bench.c', dependencies: [mosaik_dep])
executable('link_bench', 'link_bench.c', dependencies: [mosaik_dep])
executable('fan', 'fan.c', dependencies: [mosaik_dep])
executable('quote_bench', 'quote_bench.c', include_directories: inc, dependencies: [mosaik_dep, ssl_dep])
executable('wake', 'wake.c', dependencies: [mosaik_dep, thread_dep])
foreach name, sources : organisms_bench
  executable(name + '_bench', sources, dependencies: organisms_dep)
endforeach
