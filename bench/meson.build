# The programs behind `make bench` (README.md). Live tests use kv_node and kv_load too.
measure_dep = declare_dependency(include_directories: '.', dependencies: mosaik_dep,
  link_with: static_library('measure', 'kv.c', 'loopback.c', 'measure.c', 'pages.c', 'queries.c',
                            'workload.c', dependencies: mosaik_dep))
kv_node = executable('kv_node', 'kv_node.c', dependencies: measure_dep)
kv_load = executable('kv_load', 'kv_load.c', dependencies: measure_dep)
kv_faulty = executable('kv_faulty', 'kv_node.c', 'kv_faults.c', dependencies: measure_dep,
                       link_args: '-Wl,--wrap=fsync,--wrap=fdatasync,--wrap=mk_pending_take')
benchmarks = [kv_node, kv_load, kv_faulty]
foreach name : ['cometbft_load', 'copy', 'echo', 'fan', 'floor', 'freeze_bench', 'jetstream_load', 'kv_history', 'kv_member',
                'link_bench', 'nats_fan', 'neighbour_load', 'organism_load', 'quote_bench', 'reader', 'sign_bench', 'wake']
  benchmarks += executable(name, name + '.c', dependencies: measure_dep)
endforeach
benchmarks += executable('kv_organism', 'kv_organism.c', dependencies: program_dep)
foreach name, sources : organisms_bench
  benchmarks += executable(name + '_bench', sources, dependencies: [organisms_dep, measure_dep])
endforeach
# Its baseline is blst itself, whose names the library hides.
benchmarks += executable('threshold_bench', '../lib/threshold/bench/arithmetic.c',
                         dependencies: [organisms_dep, measure_dep], link_with: blst_lib, include_directories: blst_inc)
# Only `make bench` installs nghttp2, perhaps after this directory was configured.
benchmarks += executable('etcd_load', 'etcd_load.c', dependencies: measure_dep,
                         link_args: '-lnghttp2', build_by_default: false)
alias_target('benchmarks', benchmarks)
