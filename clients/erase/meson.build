organisms_src += files('attachments.c', 'command.c', 'finding.c', 'posts.c', 'secret.c', 'unsent.c')
organisms_live += {'society_erase': files('test/live_erase.py')}
organisms_live += {'society_erase_attachments': files('test/live_attachments.py')}
