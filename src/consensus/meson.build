mosaik_src += files('change.c', 'configuration.c', 'consensus.c', 'election.c', 'flow.c', 'lease.c', 'log.c', 'quiet.c', 'read.c',
                    'receive.c', 'snapshot.c', 'step.c', 'thrifty.c', 'timing.c', 'wire.c')
