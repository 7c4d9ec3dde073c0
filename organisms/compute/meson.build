organisms_src += files('access.c', 'admission.c', 'attestation.c', 'attesting.c', 'auction.c', 'card.c', 'challenge.c', 'client.c', 'commands.c',
  'driver.c', 'guest.c', 'jobs.c', 'machine.c', 'order.c', 'payee.c', 'paying.c', 'pins.c', 'print.c', 'provider.c', 'rail.c',
  'remote.c', 'renter.c', 'round.c', 'selling.c', 'service.c', 'shuffled.c', 'ssh.c', 'state.c', 'tenant.c', 'types.c', 'withdrawing.c')
organisms_src += files('award.c', 'bill.c', 'os/lock.c', 'payer.c', 'purchase.c', 'transfer.c')
organisms_headers += ['compute/access.h', 'compute/admission.h', 'compute/card.h', 'compute/client.h',
                      'compute/compute.h', 'compute/guest.h', 'compute/provider.h', 'compute/remote.h']
organisms_tests += {'compute': files('test/auction.c', 'test/bed.c', 'test/rules.c', 'test/scenes.c'),
                    'compute_rail_file': files('test/rail_file.c'),
                    'compute_revision': files('test/bed.c', 'test/revision.c'),
                    'compute_attestation': files('test/attestation.c', 'test/bed.c', '../../test/unit/forge.c')}
organisms_live += {'compute': files('test/live_compute.py'),
                   'compute_provider': files('test/live_provider.py'),
                   'compute_rail': files('test/live_rail.py')}
organisms_live += {'compute_payee': files('test/live_payee.py')}
organisms_vectors += files('test/vectors.c')
organisms_bench += {'compute': files('bench/clearing.c')}
