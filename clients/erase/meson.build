organisms_src += files('command.c', 'finding.c', 'posts.c', 'secret.c', 'unsent.c')
organisms_heavy += {'society_erase': files('test/live_erase.py')}
