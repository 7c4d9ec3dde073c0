organisms_src += files('confirm.c', 'evict.c', 'found.c', 'invitation.c', 'invite.c', 'join.c', 'members.c', 'node.c', 'records.c',
  'registrar.c', 'seats.c', 'service.c')
organisms_src += files('archive.c', 'archive_show.c', 'keep.c', 'surplus.c')
organisms_heavy += {'society_team': files('test/live_team.py'), 'society_hosts': files('test/live_hosts.py')}
organisms_src += files('../door/directory/autostart.c', 'start.c', 'supervisor.c', 'unit.c')
organisms_heavy += {'society_start': files('test/live_start.py')}
organisms_heavy += {'society_story': files('test/live_story.py')}
organisms_heavy += {'society_removal': files('test/live_removal.py')}
organisms_heavy += {'targets': files('test/live_targets.py'), 'doctor': files('test/live_doctor.py')}
organisms_src += files('follow.c', 'fork.c', 'fork_members.c')
organisms_heavy += {'society_fork': files('test/live_fork.py')}
organisms_live += {'society_proxy': files('test/live_proxy.py')}
organisms_tests += {'membership': files('test/test_membership.c'), 'member_rules': files('test/test_member_rules.c')}
organisms_long += {'society_membership': files('test/long_membership.py')}
organisms_heavy += {'society_restore': files('test/live_restore.py')}
organisms_live += {'secrets_and_git': files('test/live_git.py')}
organisms_heavy += {'society_retention': files('test/live_retention.py')}
organisms_src += files('change.c', 'gate.c', 'submit.c', 'view.c')
