organisms_src += files('cards.c', 'committees.c', 'files.c', 'choices.c', 'losses.c', 'package.c', 'plan.c', 'release.c', 'run.c',
                       'steps.c', 'story.c', 'tickets.c')
organisms_src += files('carry.c', 'markers.c', 'phases.c', 'writers.c')
organisms_src += files('abandon.c', 'consent.c', 'cutover.c', 'detach.c', 'logs.c', 'predecessors.c', 'rebase.c')
organisms_src += files('explain.c', 'follow.c', 'objections.c', 'propose.c', 'propose_folder.c', 'rosters.c', 'terms.c', 'texts.c', 'withdraw.c')
organisms_headers += 'rotation/rotation.h'
organisms_tests += {'rotation_files': files('test/test_files.c'),
                    'rotation_outages': files('test/test_outages.c', 'test/hosts.c', '../../test/sim/sim_host.c'),
                    'rotation_year': files('test/test_year.c', 'test/hosts.c', '../../test/sim/sim_host.c')}
organisms_tests += {'rotation_abandoned': files('test/test_abandoned.c', 'test/hosts.c', '../../test/sim/sim_host.c'),
                    'rotation_deleting': files('test/test_deleting.c', '../host/deleting.c'),
                    'rotation_phases': files('test/test_phases.c')}
organisms_live += {'rotate': files('test/live_rotate.py'), 'standalone': files('test/live_standalone.py'),
                   'rotation_health': files('test/live_health.py')}
organisms_live += {'carry': files('test/live_carry.py'), 'carry_images': files('test/live_carry_images.py'),
                    'carry_tickets': files('test/live_carry_tickets.py'), 'restore_hosts': files('test/live_restore_hosts.py')}
organisms_live += {'started': files('test/live_started.py'), 'scripts': files('test/live_scripts.py')}
organisms_live += {'additions': files('test/live_additions.py'), 'added_twice': files('test/live_added_twice.py')}
organisms_live += {'added_later': files('test/live_added_later.py'), 'no_quorum': files('test/live_no_quorum.py')}
organisms_live += {'carry_readers': files('test/live_carry_readers.py'), 'other_hosts': files('test/live_other_hosts.py')}
organisms_live += {'absent': files('test/live_absent.py'),
                    'cutover': files('test/live_cutover.py'), 'year': files('test/live_year.py')}
organisms_live += {'carry_settings': files('test/live_carry_settings.py')}
organisms_live += {'new_operator': files('test/live_new_operator.py')}
organisms_live += {'first_handshake': files('test/live_first_handshake.py')}
organisms_live += {'pairs': files('test/live_pairs.py'), 'ten_rotations': files('test/live_ten_rotations.py')}
organisms_live += {'recover': files('test/live_recover.py')}
organisms_live += {'many_retired': files('test/live_many_retired.py')}
organisms_live += {'carry_freed': files('test/live_carry_freed.py'), 'missed_epoch': files('test/live_missed_epoch.py')}
organisms_live += {'present_hosts': files('test/live_present_hosts.py'), 'erased_follower': files('test/live_erased_follower.py')}
organisms_live += {'propose': files('test/live_propose.py'), 'propose_files': files('test/live_propose_files.py')}
organisms_live += {'writers': files('test/live_writers.py'), 'driver_reports': files('test/live_driver_reports.py')}
organisms_live += {'enrolment_files': files('test/live_enrolment_files.py')}
organisms_live += {'enrolment': files('test/live_enrolment.py')}  # it builds a Python module
organisms_live += {'after_upgrade': files('test/live_after_upgrade.py')}
organisms_live += {'writers_history': files('test/live_writers_history.py'), 'writers_load': files('test/live_writers_load.py')}
organisms_live += {'consent': files('test/live_consent.py'), 'detach': files('test/live_detach.py'),
                    'later_hosts': files('test/live_later_hosts.py'), 'withdraw': files('test/live_withdraw.py')}
