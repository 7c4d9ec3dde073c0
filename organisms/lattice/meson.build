organisms_src += files('ceremony.c', 'command_check.c', 'command_deal.c', 'command_new.c',
                       'command_send.c', 'command_slot.c', 'driver.c', 'input.c', 'machine.c',
                       'opening.c', 'plan.c', 'plan_files.c', 'record.c', 'seal.c', 'seat.c',
                       'service.c', 'slot.c', 'types.c')
organisms_headers += ['lattice/ceremony.h', 'lattice/lattice.h', 'lattice/seal.h']
lattice_beds = files('test/bed.c', 'test/rules.c', '../span/test/bed.c')
organisms_tests += {'lattice_sealed': lattice_beds + files('test/test_sealed.c'),
                    'lattice_front_world': files('test/bed.c', 'test/front_world.c')}
organisms_vectors += files('test/vectors.c')
organisms_bench += {'lattice_front': files('bench/front.c')}
