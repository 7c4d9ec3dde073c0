organisms_src += files('command.c', 'finding.c', 'secret.c')
organisms_heavy += {'society_erase': files('test/live_erase.py')}
