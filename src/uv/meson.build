mosaik_src += files('uv_bulk.c', 'uv_cast.c', 'uv_child.c', 'uv_dial.c', 'uv_disk.c', 'uv_env.c', 'uv_files.c', 'uv_input.c',
                    'uv_lookup.c', 'uv_net.c', 'uv_hosts.c', 'uv_pool.c', 'uv_reserve.c', 'uv_sock.c', 'uv_tsm.c',
                    'uv_gitignore.c', 'uv_headroom.c', 'uv_unlink.c', 'uv_watch.c', 'uv_share.c', 'uv_fork.c', 'uv_ahead.c', 'uv_place.c')
