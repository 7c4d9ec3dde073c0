mosaik_src += files('build_id.c', 'files.c', 'libc.c', 'memory.c', 'network.c', 'output.c', 'process.c', 'program.c', 'random.c',
                    'sockets.c', 'system.c')
mosaik_src += files('guard.c', 'guard_child.c', 'guard_context.c', 'guard_memory.c', 'guard_restart.c', 'guard_thread.c')
mosaik_src += files('heap.c', 'pages.c', 'scheduling.c', 'spare_memory.c')
mosaik_src += files('fiber.c', 'fiber_switch.c')
