mosaik_src += files('callback.c', 'compare.c', 'contacts.c', 'discovery.c', 'dns.c', 'entry.c', 'gossip.c', 'lan.c', 'lan_wire.c', 'prefix.c', 'record.c', 'spread.c', 'sync.c',
                    'table.c', 'take.c')
