# Only forwarding headers: programs written for earlier releases include these names.
organisms_headers += ['society/lattices.h', 'society/machine.h', 'society/numbers.h', 'society/observer.h',
                      'society/ranks.h']
