organisms_src += files('bls.c', 'box.c', 'deal.c', 'ecdsa.c', 'frost.c', 'group.c', 'ibe.c', 'polynomial.c',
                       'presign.c', 'share_file.c')
organisms_headers += ['threshold/bls.h', 'threshold/ecdsa.h', 'threshold/frost.h', 'threshold/share_file.h',
                      'threshold/threshold.h']
organisms_tests += {'threshold': files('test/schemes.c', '../../test/unit/vectors.c')}
