organisms_src += files('archive.c', 'bidder.c', 'calls.c', 'command_decide.c', 'command_judge.c',
                       'command_new.c', 'command_promote.c', 'commands.c', 'decider.c', 'detect.c',
                       'driver.c', 'exact.c', 'fills.c', 'flashbots.c', 'folder.c', 'gateway.c', 'head.c',
                       'home.c', 'life.c', 'lines.c', 'machine.c', 'maker.c', 'os/os.c', 'price.c', 'rental.c',
                       'reporter.c', 'round.c', 'service.c', 'shuffle.c', 'standing.c', 'status.c',
                       'succession.c', 'swaps.c', 'trial.c', 'types.c', 'view.c')
organisms_src += files('payments.c')
organisms_headers += ['searcher/policy.h', 'searcher/searcher.h']
organisms_tests += {'searcher': files('test/test_searcher.c', '../../lib/span/test/bed.c'),
                    'searcher_bot': files('test/bed.c', 'test/test_bot.c')}
organisms_vectors += files('test/vectors.c')
organisms_bench += {'searcher': files('bench/decide.c')}
organisms_live += {'searcher_policies': files('test/live_policies.py')}
organisms_live += {'searcher_market': files('test/live_market.py')}
foreach name : ['faults', 'chain', 'maker', 'life', 'machines', 'reach', 'shuffled', 'legs']
  organisms_long += {'searcher_' + name: files('test/long_' + name + '.py')}
endforeach
organisms_long += {'searcher_attested': files('test/long_attested.py'), 'searcher_demo': files('test/long_demo.py')}
