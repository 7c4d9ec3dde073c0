mosaik_src += files('conv.c', 'credit.c', 'dial.c', 'dial_relays.c', 'dial_yield.c', 'frame.c', 'inner.c', 'instances.c', 'link.c', 'link_end.c', 'link_greet.c', 'liveness.c', 'lobby.c', 'net.c', 'source.c', 'table.c', 'tls.c',
                    'relay.c', 'siblings.c', 'spare.c', 'tunnel.c', 'vouch.c')
