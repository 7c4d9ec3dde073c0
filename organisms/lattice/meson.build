organisms_src += files('command_check.c', 'command_deal.c', 'command_new.c', 'command_owner.c', 'command_send.c', 'command_slot.c',
  'owners.c', 'plan.c', 'plan_files.c', 'service.c')
lattice_beds = files('test/bed.c', 'test/rules.c', '../../lib/span/test/bed.c')
organisms_tests += {'lattice_sealed': lattice_beds + files('test/test_sealed.c'),
                    'lattice_front_world': files('test/bed.c', 'test/front_world.c')}
organisms_vectors += files('test/back_vectors.c', 'test/vectors.c')
organisms_bench += {'lattice_front': files('bench/front.c')}
organisms_tests += {'lattice_blocks': lattice_beds + files('test/chain.c', 'test/test_blocks.c'),
                    'lattice_legs': lattice_beds + files('test/chain.c', 'test/test_legs.c'),
                    'lattice_whole_world': files('test/bed.c', 'test/chain.c', 'test/whole_world.c')}
organisms_live += {'lattice': files('test/live_lattice.py')}
organisms_live += {'lattice_operators': files('test/live_operators.py')}
organisms_long += {'lattice_boost': files('test/long_boost.py'),
                   'lattice_superchain': files('test/long_superchain.py')}
organisms_interop += {'lattice_on_geth': files('test/interop_blocks.py')}
organisms_live += {'lattice_hosts': files('test/live_hosts.py'), 'lattice_spoilers': files('test/live_spoilers.py')}
organisms_live += {'lattice_owners': files('test/live_owners.py')}
