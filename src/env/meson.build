mosaik_src += files('address.c', 'env.c', 'heap.c', 'lines.c', 'process.c', 'proxy.c', 'proxy_url.c',
                    'proxy_wire.c')
mosaik_src += files('cipher.c')
