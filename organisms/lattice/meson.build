organisms_src += files('backlog.c', 'bitmap.c', 'ceremony.c', 'command_check.c', 'command_deal.c', 'command_new.c',
                       'command_send.c', 'command_slot.c', 'driver.c', 'input.c', 'machine.c',
                       'opening.c', 'page.c', 'plan.c', 'plan_files.c', 'record.c', 'seal.c', 'seat.c',
                       'service.c', 'slot.c', 'tool.c', 'types.c')
organisms_src += custom_target(output: 'page_files.c', input: files('page.html', 'page.js'),
  command: [python, files('../../tools/embed'), '@OUTPUT@', 'lattice_page_files', meson.current_source_dir(), '@INPUT@'])
organisms_headers += ['lattice/ceremony.h', 'lattice/lattice.h', 'lattice/seal.h']
lattice_beds = files('test/bed.c', 'test/rules.c', '../span/test/bed.c')
organisms_tests += {'lattice_sealed': lattice_beds + files('test/test_sealed.c'),
                    'lattice_front_world': files('test/bed.c', 'test/front_world.c')}
organisms_vectors += files('test/back_vectors.c', 'test/vectors.c')
organisms_bench += {'lattice_front': files('bench/front.c')}
organisms_tests += {'lattice_blocks': lattice_beds + files('test/chain.c', 'test/test_blocks.c'),
                    'lattice_whole_world': files('test/bed.c', 'test/chain.c', 'test/whole_world.c')}
organisms_live += {'lattice': files('test/live_lattice.py')}
organisms_heavy += {'lattice_operators': files('test/live_operators.py')}
organisms_long += {'lattice_boost': files('test/long_boost.py'),
                   'lattice_superchain': files('test/long_superchain.py')}
