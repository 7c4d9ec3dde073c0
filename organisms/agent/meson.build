organisms_src += files('life.c', 'machine.c', 'move.c', 'service.c')
organisms_headers += ['agent/agent.h', 'agent/life.h']
organisms_live += {'prophet': files('test/live_prophet.py'), 'life': files('test/live_life.py')}
organisms_heavy += {'move': files('test/live_move.py'), 'trials': files('test/live_trials.py')}
organisms_interop += {'move_tdx': files('test/interop_move.py')}
organisms_heavy += {'move_society': files('test/live_move_society.py')}
organisms_heavy += {'wallet': files('test/live_wallet.py')}
organisms_vectors += files('test/vectors.c')
