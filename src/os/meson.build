mosaik_src += files('build_id.c', 'files.c', 'libc.c', 'network.c', 'output.c', 'process.c', 'program.c', 'random.c',
                    'sockets.c', 'system.c')
