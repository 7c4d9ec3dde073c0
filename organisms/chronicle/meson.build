organisms_src += files('anchor.c', 'anchoring.c', 'archive.c', 'checkpoint.c', 'commands.c', 'copy.c',
                       'driver.c', 'duty.c', 'entry.c', 'log.c', 'machine.c', 'proof.c', 'service.c',
                       'source.c', 'types.c', 'verify.c')
organisms_headers += ['chronicle/chronicle.h', 'chronicle/audit.h']
