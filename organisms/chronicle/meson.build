organisms_src += files('anchor.c', 'anchoring.c', 'archive.c', 'checkpoint.c', 'commands.c', 'copy.c',
                       'driver.c', 'duty.c', 'entry.c', 'log.c', 'machine.c', 'proof.c', 'service.c',
                       'source.c', 'types.c', 'verify.c')
organisms_src += files('announce.c', 'channel.c', 'feed.c', 'notice.c', 'recorder.c', 'writer.c')
organisms_src += files('batch.c', 'envelope.c', 'export.c', 'fetching.c', 'history.c', 'nonces.c', 'window.c')
organisms_headers += ['chronicle/chronicle.h', 'chronicle/audit.h', 'chronicle/batch.h', 'chronicle/notice.h']
organisms_tests += {'chronicle': files('test/test_chronicle.c'),
                    'chronicle_history': files('test/test_history.c'),
                    'chronicle_batches': files('test/test_batches.c'),
                    'chronicle_nonces': files('test/test_nonces.c'),
                    'chronicle_publication': files('test/test_publication.c'),
                    'chronicle_forgeries': files('test/test_forgeries.c')}
organisms_live += {'chronicle': files('test/live_chronicle.py')}
organisms_live += {'changes': files('test/live_changes.py')}
organisms_live += {'chronicle_history': files('test/live_history.py')}
organisms_long += {'chronicle_segment': files('test/long_segment.py')}
organisms_bench += {'chronicle_append': files('bench/append.c'), 'chronicle_proof': files('bench/proof.c')}
organisms_live += {'chronicle_owners': files('test/live_owners.py')}
organisms_live += {'references': files('test/live_references.py')}
organisms_src += files('hosting.c')
