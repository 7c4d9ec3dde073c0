organisms_src += files('artifacts.c', 'holds.c', 'machine.c', 'mail.c', 'members.c', 'names.c', 'service.c', 'types.c')
organisms_tests += {'workspace': files('test/test_workspace.c')}
organisms_tests += {'workspace_repositories': files('test/test_repositories.c')}
organisms_src += files('readers.c')
organisms_src += files('copies.c', 'driver.c', 'mail_archive.c', 'pending.c', 'queries.c', 'removals.c')
organisms_tests += {'workspace_files': files('test/test_files.c')}
organisms_src += files('erase.c', 'host_archives.c')
