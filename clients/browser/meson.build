# tools/client-wasm builds this folder. Only the fuzz target compiles it natively, as its own host.
browser_src = files('call.c', 'client.c', 'confirm.c', 'connect.c', 'copy.c', 'history.c', 'range.c', 'read.c', 'request.c', 'sockets.c',
                    'store.c', 'transaction.c', 'watch.c', 'world.c')
