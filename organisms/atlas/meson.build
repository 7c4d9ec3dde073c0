organisms_src += files('appointed.c', 'card.c', 'commands.c', 'directory.c', 'earlier.c', 'handle.c', 'machine.c', 'observed.c', 'service.c')
organisms_headers += 'atlas/atlas.h'
organisms_live += {'atlas': files('test/live_atlas.py')}
organisms_tests += {'atlas_world': files('test/test_world.c')}
